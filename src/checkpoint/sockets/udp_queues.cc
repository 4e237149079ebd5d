#include "checkpoint/sockets/udp_queues.h"

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include <spdlog/spdlog.h>

#include "checkpoint/sockets/datagram_queue.h"

namespace ssi::checkpoint {

namespace {

// The port has the same offset in both families.
union InetAddress {
  sockaddr_in6 v6;
  sockaddr_in v4;
  sockaddr generic;
};

bool IsWildcard(const InetAddress& address) {
  return address.generic.sa_family == AF_INET
             ? address.v4.sin_addr.s_addr == INADDR_ANY
             : IN6_IS_ADDR_UNSPECIFIED(&address.v6.sin6_addr);
}

bool ResendDatagram(const UniqueFd& receiver, const Datagram& datagram) {
  InetAddress from{};
  InetAddress to{};
  socklen_t size = sizeof to;
  datagram.sender().copy(reinterpret_cast<char*>(&from), sizeof from);
  if (::getsockname(receiver.get(), &to.generic, &size) != 0) {
    return false;
  }
  const in_port_t port = to.v4.sin_port;
  if (IsWildcard(to)) {
    to = from;
    to.v4.sin_port = port;
  }
  UniqueFd sender(::socket(to.generic.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  // The bind also proves that the address is local.
  if (!sender.valid() || !SetSocketOption(sender, SO_REUSEADDR, 1) ||
      ::bind(sender.get(), &from.generic, size) != 0) {
    return false;
  }
  if (std::memcmp(&from, &to, size) == 0) {
    sender.Reset();  // it would receive the datagram itself
  }
  return ::sendto((sender.valid() ? sender : receiver).get(),
                  datagram.data().data(), datagram.data().size(),
                  MSG_DONTWAIT | MSG_NOSIGNAL, &to.generic, size) >= 0;
}

}  // namespace

Status SaveUdpQueues(const JobFds& sockets, KernelObjects& objects) {
  for (const JobFd& fd : sockets) {
    SSI_ASSIGN(const UniqueFd socket, DuplicateJobFd(fd.Location()));
    if (!HasPollEvent(socket, POLLIN)) {
      continue;
    }
    if (HasPollEvent(socket, POLLERR)) {  // peeking would clear the error
      return RefuseProcess(
          fd.pid,
          "cannot be saved until it has read an error from a UDP socket");
    }
    SSI_ASSIGN(const auto datagrams, PeekDatagrams(socket));
    UdpQueue& saved = *objects.add_udp_queues();
    *saved.mutable_location() = fd.Location();
    saved.mutable_datagrams()->Add(datagrams.begin(), datagrams.end());
  }
  return {};
}

Status RestoreUdpQueues(const JobFds& sockets, const KernelObjects& objects) {
  // Lets a temporary socket borrow the address of a sender in the job.
  std::vector<UniqueFd> exclusive;
  for (const JobFd& fd : sockets) {
    SSI_ASSIGN(UniqueFd socket, DuplicateJobFd(fd.Location()));
    if (GetSocketOption(socket, SO_REUSEADDR) == 0) {
      SSI_TRY(SetSocketOption(socket, SO_REUSEADDR, 1));
      exclusive.push_back(std::move(socket));
    }
  }
  for (const UdpQueue& saved : objects.udp_queues()) {
    SSI_ASSIGN(const UniqueFd receiver, DuplicateJobFd(saved.location()));
    unsigned lost = 0;
    for (const Datagram& datagram : saved.datagrams()) {
      lost += ResendDatagram(receiver, datagram) ? 0U : 1U;
    }
    if (lost > 0) {
      spdlog::warn(
          "process {} has lost {} unread UDP datagrams, whose senders' "
          "addresses are not available here",
          saved.location().pid(), lost);
    }
  }
  for (const UniqueFd& socket : exclusive) {
    SSI_TRY(SetSocketOption(socket, SO_REUSEADDR, 0));
  }
  return {};
}

}  // namespace ssi::checkpoint
