// A Unix socket pair and a byte pattern, for the round trip tests of sockets
// and messages in this directory.
#ifndef SSI_TEST_UNIT_SUPERVISOR_SOCKET_PAIR_H_
#define SSI_TEST_UNIT_SUPERVISOR_SOCKET_PAIR_H_

#include <sys/socket.h>

#include <cstdint>
#include <cstdlib>
#include <vector>

#include "base/unique_fd.h"

namespace ssi::supervisor {

struct SocketPair {
  explicit SocketPair(int type) {
    int fds[2] = {-1, -1};
    if (::socketpair(AF_UNIX, type, 0, fds) != 0) {
      std::abort();
    }
    one.Reset(fds[0]);
    other.Reset(fds[1]);
  }
  UniqueFd one;
  UniqueFd other;
};

inline std::vector<unsigned char> SomeBytes(std::size_t size) {
  std::vector<unsigned char> bytes(size);
  for (std::size_t i = 0; i < size; ++i) {
    bytes[i] = static_cast<unsigned char>((i * 2654435761U) >> 9);
  }
  return bytes;
}

}  // namespace ssi::supervisor

#endif  // SSI_TEST_UNIT_SUPERVISOR_SOCKET_PAIR_H_
