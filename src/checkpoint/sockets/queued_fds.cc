#include "checkpoint/sockets/queued_fds.h"

#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <iterator>

#include "base/unix_socket.h"
#include "checkpoint/sockets/datagram_queue.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/status_text.h"

namespace ssi::checkpoint {

namespace {

// In a stream, this joins messages up to the first one with fds. Returns no
// data at the end of the queue, or on an error.
ReceivedMessage PeekWithFds(const UniqueFd& socket, int offset) {
  constexpr std::size_t kPeekBytes = 256 << 10;
  std::vector<std::byte> data(kPeekBytes);
  alignas(cmsghdr) std::array<char, 4096> control{};
  iovec buffer{data.data(), data.size()};
  msghdr message{nullptr, 0, &buffer, 1, control.data(), control.size(), 0};
  const ssize_t size =
      SetSocketOption(socket, SO_PEEK_OFF, offset)
          ? ::recvmsg(socket.get(), &message,
                      MSG_PEEK | MSG_DONTWAIT | MSG_CMSG_CLOEXEC)
          : -1;
  if (size < 0) {
    return {};
  }
  data.resize(static_cast<std::size_t>(size));
  return {std::move(data), TakePassedFds(message)};
}

// Even a peek at one byte returns the fds of a later message. But if the last
// byte cannot be stored, the call succeeds only with earlier messages.
bool SpansMessages(const UniqueFd& socket, int offset,
                   std::span<std::byte> data) {
  std::array buffers = {iovec{data.data(), data.size() - 1}, iovec{nullptr, 1}};
  msghdr message{nullptr, 0, buffers.data(), buffers.size(), nullptr, 0, 0};
  return !SetSocketOption(socket, SO_PEEK_OFF, offset) ||
         ::recvmsg(socket.get(), &message, MSG_PEEK | MSG_DONTWAIT) > 0;
}

}  // namespace

std::uint64_t CountQueuedFds(const UniqueFd& socket) {
  return StatusNumber(FdInfo::ReadOwn(socket.get()).text, "scm_fds")
      .value_or(0);
}

Result<QueuedFds> PeekQueuedFds(const UniqueFd& socket) {
  QueuedFds queued;
  // RHEL 8 does not count them.
  if (GetSocketOption(socket, SO_DOMAIN) != AF_UNIX ||
      StatusNumber(FdInfo::ReadOwn(socket.get()).text, "scm_fds") == 0U) {
    return queued;
  }
  const int own_offset = GetSocketOption(socket, SO_PEEK_OFF);
  bool has_plain_data = false;
  for (int offset = 0;;) {
    ReceivedMessage next = PeekWithFds(socket, offset);
    if (next.data.empty()) {
      break;
    }
    has_plain_data |=
        next.fds.empty() || SpansMessages(socket, offset, next.data);
    queued.follow_plain_data |= has_plain_data && !next.fds.empty();
    std::ranges::move(next.fds, std::back_inserter(queued.duplicates));
    offset += static_cast<int>(next.data.size());
  }
  SSI_TRY(SetSocketOption(socket, SO_PEEK_OFF, own_offset));
  return queued;
}

}  // namespace ssi::checkpoint
