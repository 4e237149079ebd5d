#include "checkpoint/sockets/datagram_queue.h"

#include <poll.h>
#include <sys/socket.h>

#include <cerrno>
#include <optional>
#include <string>
#include <utility>

#include "checkpoint/objects/job_fds.h"

namespace ssi::checkpoint {

namespace {

// Returns nullopt at the end of the queue. An `offset` of -1 is its head.
Result<std::optional<Datagram>> PeekDatagramAt(const UniqueFd& socket,
                                               int offset) {
  constexpr int kFlags = MSG_PEEK | MSG_DONTWAIT | MSG_TRUNC;
  sockaddr_storage sender{};
  socklen_t sender_size = sizeof sender;
  SSI_TRY(SetSocketOption(socket, SO_PEEK_OFF, offset));
  const ssize_t size =
      ::recvfrom(socket.get(), nullptr, 0, kFlags,
                 reinterpret_cast<sockaddr*>(&sender), &sender_size);
  if (size < 0 && errno != EAGAIN) {
    return FailErrno(errno, "peek at a datagram");
  }
  if (size < 0 || (size == 0 && HasPollEvent(socket, POLLRDHUP))) {
    return std::nullopt;
  }
  std::string data(static_cast<std::size_t>(size), '\0');
  SSI_TRY(SetSocketOption(socket, SO_PEEK_OFF, offset));
  if (size > 0 &&
      ::recv(socket.get(), data.data(), data.size(), kFlags) != size) {
    return FailErrno(errno, "peek at a datagram");
  }
  Datagram datagram;
  datagram.set_data(std::move(data));
  datagram.set_sender(
      std::string(reinterpret_cast<const char*>(&sender), sender_size));
  return datagram;
}

Result<std::vector<Datagram>> WalkDatagrams(const UniqueFd& socket) {
  std::vector<Datagram> datagrams;
  for (int offset = 0;;) {
    SSI_ASSIGN(auto next,
               PeekDatagramAt(socket, datagrams.empty() ? -1 : offset));
    if (!next) {
      return datagrams;
    }
    offset += static_cast<int>(next->data().size());
    datagrams.push_back(*std::move(next));
  }
}

}  // namespace

Result<std::vector<Datagram>> PeekDatagrams(const UniqueFd& socket) {
  const int original = GetSocketOption(socket, SO_PEEK_OFF);
  auto datagrams = WalkDatagrams(socket);
  SSI_TRY(SetSocketOption(socket, SO_PEEK_OFF, original));
  return datagrams;
}

int GetSocketOption(const UniqueFd& socket, int name) {
  int value = -1;
  socklen_t size = sizeof value;
  return ::getsockopt(socket.get(), SOL_SOCKET, name, &value, &size) == 0
             ? value
             : -1;
}

Status SetSocketOption(const UniqueFd& socket, int name, int value) {
  if (::setsockopt(socket.get(), SOL_SOCKET, name, &value, sizeof value) != 0) {
    return FailErrno(errno, "set socket option {}", name);
  }
  return {};
}

}  // namespace ssi::checkpoint
