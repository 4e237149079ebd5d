// An SCM_RIGHTS message (unix(7)) with one fd, for a sendmsg(2) or recvmsg(2)
// that is injected into another process. Used by the guest supervisor and by
// checkpoints.
#ifndef SSI_PROCESS_DESCRIPTORS_FD_MESSAGE_H_
#define SSI_PROCESS_DESCRIPTORS_FD_MESSAGE_H_

#include <sys/socket.h>

#include <array>
#include <cstddef>
#include <cstring>

#include "base/ids.h"

namespace ssi {

struct FdMessage {
  // Returns a message whose pointers are valid once it is copied to `address`.
  static FdMessage At(RemoteAddr address, int passed) {
    auto pointer = [address](std::size_t offset) {
      return reinterpret_cast<void*>(Raw(address) + offset);
    };
    FdMessage one{};
    one.vector = {pointer(offsetof(FdMessage, data)), 1};
    one.message.msg_iov =
        static_cast<iovec*>(pointer(offsetof(FdMessage, vector)));
    one.message.msg_iovlen = 1;
    one.message.msg_control = pointer(offsetof(FdMessage, control));
    one.message.msg_controllen = CMSG_LEN(sizeof passed);
    cmsghdr header{};
    header.cmsg_len = CMSG_LEN(sizeof passed);
    header.cmsg_level = SOL_SOCKET;
    header.cmsg_type = SCM_RIGHTS;
    std::memcpy(one.control.data(), &header, sizeof header);
    one.fd = passed;
    return one;
  }

  msghdr message;
  iovec vector;
  alignas(cmsghdr) std::array<std::byte, sizeof(cmsghdr)> control;
  int fd;
  std::array<std::byte, 4> data;
};
static_assert(offsetof(FdMessage, fd) - offsetof(FdMessage, control) ==
              CMSG_LEN(0));

}  // namespace ssi

#endif  // SSI_PROCESS_DESCRIPTORS_FD_MESSAGE_H_
