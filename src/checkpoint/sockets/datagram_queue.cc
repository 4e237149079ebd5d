#include "checkpoint/sockets/datagram_queue.h"

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "base/clock.h"
#include "checkpoint/objects/job_fds.h"

namespace ssi::checkpoint {

namespace {

// The kernel stamps a datagram once, at the latest when it is first peeked at.
// That identifies it in a later walk, whatever the job has read since.
struct DatagramHeader {
  Nanos timestamp{};
  std::size_t size = 0;
  std::string sender;

  bool operator==(const DatagramHeader&) const = default;
};
using DatagramHeaders = std::vector<DatagramHeader>;

// The queues that had an empty datagram at their last walk, by SO_COOKIE.
std::map<std::uint64_t, DatagramHeaders>& RememberedQueues() {
  static std::map<std::uint64_t, DatagramHeaders> queues;
  return queues;
}

constexpr int kPeekFlags = MSG_PEEK | MSG_DONTWAIT | MSG_TRUNC;
constexpr int kHeadOfQueue = -1;

// Returns nullopt at the end of the queue.
Result<std::optional<DatagramHeader>> PeekHeaderAt(const UniqueFd& socket,
                                                   int offset) {
  sockaddr_storage sender{};
  // The timestamp comes first, and leaves no room for passed fds.
  alignas(cmsghdr) std::array<std::byte, CMSG_SPACE(sizeof(timespec))>
      control{};
  msghdr message{&sender,        sizeof sender,  nullptr, 0,
                 control.data(), control.size(), 0};
  SSI_TRY(SetSocketOption(socket, SO_PEEK_OFF, offset));
  const ssize_t size = ::recvmsg(socket.get(), &message, kPeekFlags);
  if (size < 0 && errno != EAGAIN) {
    return FailErrno(errno, "peek at a datagram");
  }
  // Unlike an empty datagram, end-of-file has no timestamp.
  if (size < 0 || (size == 0 && message.msg_controllen == 0)) {
    return std::nullopt;
  }
  timespec time{};
  std::memcpy(&time, &control.at(CMSG_LEN(0)), sizeof time);
  return DatagramHeader{
      std::chrono::seconds(time.tv_sec) + Nanos(time.tv_nsec),
      static_cast<std::size_t>(size),
      std::string(reinterpret_cast<const char*>(&sender), message.msg_namelen)};
}

// Drops the datagrams that the job has read, and appends those that are new.
Status UpdateHeaders(const UniqueFd& socket, DatagramHeaders& headers) {
  SSI_ASSIGN(const auto head, PeekHeaderAt(socket, kHeadOfQueue));
  if (!head) {
    headers.clear();
    return {};
  }
  if (std::ranges::count(headers, *head) > 1) {  // as with a coarse clock
    return Fail(ErrorCode::kRetry,
                "the job cannot be saved until it has read an empty datagram");
  }
  headers.erase(headers.begin(), std::ranges::find(headers, *head));
  if (headers.empty()) {
    headers.push_back(*head);
  }
  int offset = 0;
  for (const DatagramHeader& header : headers) {
    offset += static_cast<int>(header.size);
  }
  for (;;) {
    SSI_ASSIGN(auto next, PeekHeaderAt(socket, offset));
    if (!next) {
      return {};
    }
    offset += static_cast<int>(next->size);
    headers.push_back(*std::move(next));
  }
}

Result<DatagramHeaders> PeekHeaders(const UniqueFd& socket) {
  std::uint64_t cookie = 0;
  socklen_t size = sizeof cookie;
  if (::getsockopt(socket.get(), SOL_SOCKET, SO_COOKIE, &cookie, &size) != 0) {
    return FailErrno(errno, "identify a socket");
  }
  SSI_TRY(UpdateHeaders(socket, RememberedQueues()[cookie]));
  DatagramHeaders headers = RememberedQueues().at(cookie);
  if (!std::ranges::contains(headers, 0U, &DatagramHeader::size)) {
    RememberedQueues().erase(cookie);
  }
  return headers;
}

Result<std::vector<Datagram>> WalkDatagrams(const UniqueFd& socket) {
  SSI_ASSIGN(const DatagramHeaders headers, PeekHeaders(socket));
  std::vector<Datagram> datagrams;
  int offset = 0;
  for (const DatagramHeader& header : headers) {
    SSI_TRY(SetSocketOption(socket, SO_PEEK_OFF, offset));
    offset += static_cast<int>(header.size);
    std::string data(header.size, '\0');
    if (!data.empty() && ::recv(socket.get(), data.data(), data.size(),
                                kPeekFlags) != std::ssize(data)) {
      return FailErrno(errno, "peek at a datagram");
    }
    Datagram& datagram = datagrams.emplace_back();
    datagram.set_data(std::move(data));
    datagram.set_sender(header.sender);
  }
  return datagrams;
}

// These options replace each other. The first also reads as the second.
std::optional<int> TimestampOptionOf(const UniqueFd& socket) {
  constexpr int kTimestampNew = 63;    // SO_TIMESTAMP_NEW, Linux 5.1
  constexpr int kTimestampNsNew = 64;  // SO_TIMESTAMPNS_NEW
  for (const int name :
       {kTimestampNsNew, kTimestampNew, SO_TIMESTAMPNS, SO_TIMESTAMP}) {
    if (GetSocketOption(socket, name) > 0) {
      return name;
    }
  }
  return std::nullopt;
}

}  // namespace

Result<std::vector<Datagram>> PeekDatagrams(const UniqueFd& socket) {
  if (!HasPollEvent(socket, POLLIN)) {
    return std::vector<Datagram>();
  }
  const int offset = GetSocketOption(socket, SO_PEEK_OFF);
  const auto timestamps = TimestampOptionOf(socket);
  SSI_TRY(SetSocketOption(socket, SO_TIMESTAMPNS, 1));
  auto datagrams = WalkDatagrams(socket);
  SSI_TRY(SetSocketOption(socket, timestamps.value_or(SO_TIMESTAMPNS),
                          timestamps ? 1 : 0));
  SSI_TRY(SetSocketOption(socket, SO_PEEK_OFF, offset));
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
