// In-flight TCP data that no longer fits into the socket buffers when it is
// sent again, after a checkpoint or a restore. An unprivileged process cannot
// force the buffers to their former size. tcp_delivery.h delivers the data.
#ifndef SSI_CHECKPOINT_SOCKETS_TCP_BACKLOG_H_
#define SSI_CHECKPOINT_SOCKETS_TCP_BACKLOG_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "checkpoint/sockets/tcp_socket.h"

namespace ssi::checkpoint {

// The event that follows the last byte.
enum class TcpEnding : std::uint8_t {
  kNone,      // the job goes on sending
  kShutdown,  // FIN
  kReset,     // RST, when the socket is closed
};

struct TcpBacklog {
  TcpSocket socket;  // the sending end
  std::string data;
  TcpEnding ending = TcpEnding::kNone;
  std::size_t sent = 0;

  [[nodiscard]] std::string_view Unsent() const {
    return std::string_view(data).substr(sent);
  }
  // Sends as much as fits, and then the ending. Returns true once nothing is
  // left to do, or the peer has reset the connection.
  bool Flush();
};

using TcpBacklogs = std::map<std::uint64_t, TcpBacklog>;  // by socket inode

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_TCP_BACKLOG_H_
