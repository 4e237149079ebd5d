#include "proto/datagram_socket.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <set>

#include "proto/datagram.h"

namespace ssi::proto {

namespace {

// Datagrams to read before yielding to the event loop.
constexpr int kMaxDatagramsPerEvent = 64;

Result<UniqueFd> UdpSocket(int family) {
  UniqueFd socket(
      ::socket(family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!socket.valid()) {
    return FailErrno(errno, "UDP socket");
  }
  return socket;
}

// Returns the indexes of the multicast-capable interfaces.
std::set<int> MulticastLinks() {
  std::set<int> links;
  ifaddrs* list = nullptr;
  if (::getifaddrs(&list) != 0) {
    return links;
  }
  for (const ifaddrs* at = list; at != nullptr; at = at->ifa_next) {
    bool usable = (at->ifa_flags & IFF_UP) != 0 &&
                  (at->ifa_flags & (IFF_MULTICAST | IFF_LOOPBACK)) != 0;
    if (usable && at->ifa_addr != nullptr &&
        at->ifa_addr->sa_family == AF_INET) {
      links.insert(static_cast<int>(::if_nametoindex(at->ifa_name)));
    }
  }
  ::freeifaddrs(list);
  return links;
}

// Returns the IPv4-mapped IPv6 address (RFC 4291, 2.5.5.2).
SocketAddress Mapped(const SocketAddress& address) {
  sockaddr_in v4{};
  std::memcpy(&v4, &address.storage, sizeof v4);
  sockaddr_in6 v6{};
  v6.sin6_family = AF_INET6;
  v6.sin6_port = v4.sin_port;
  v6.sin6_addr.s6_addr[10] = 0xff;
  v6.sin6_addr.s6_addr[11] = 0xff;
  std::memcpy(&v6.sin6_addr.s6_addr[12], &v4.sin_addr, 4);
  SocketAddress mapped;
  std::memcpy(&mapped.storage, &v6, sizeof v6);
  mapped.size = sizeof v6;
  return mapped;
}

}  // namespace

Result<std::unique_ptr<DatagramSocket>> DatagramSocket::Make(
    Loop& loop, const std::string& address, Callback on_datagram) {
  SSI_ASSIGN(auto addresses, ResolveAddress(address, AddressUse::kListen));
  const SocketAddress& at = addresses.front();
  SSI_ASSIGN(UniqueFd socket, UdpSocket(at.storage.ss_family));
  if (::bind(socket.get(), at.get(), at.size) != 0) {
    return FailErrno(errno, "UDP at {}", address);
  }
  return std::unique_ptr<DatagramSocket>(
      new DatagramSocket(loop, std::move(socket), std::move(on_datagram)));
}

Result<std::unique_ptr<DatagramSocket>> DatagramSocket::Join(
    Loop& loop, const std::string& group, Callback on_datagram) {
  SSI_ASSIGN(auto addresses, ResolveAddress(group, AddressUse::kConnect));
  const SocketAddress& at = addresses.front();
  SSI_ASSIGN(UniqueFd socket, UdpSocket(AF_INET));
  int on = 1;
  if (::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) !=
          0 ||
      ::bind(socket.get(), at.get(), at.size) != 0) {
    return FailErrno(errno, "UDP at {}", group);
  }
  int joined = 0;
  for (int link : MulticastLinks()) {
    ip_mreqn member{};
    std::memcpy(&member.imr_multiaddr,
                &reinterpret_cast<const sockaddr_in*>(at.get())->sin_addr, 4);
    member.imr_ifindex = link;
    joined += ::setsockopt(socket.get(), IPPROTO_IP, IP_ADD_MEMBERSHIP, &member,
                           sizeof member) == 0
                  ? 1
                  : 0;
  }
  if (joined == 0) {
    return Fail(ErrorCode::kUnsupported,
                "no network interface supports multicast");
  }
  return std::unique_ptr<DatagramSocket>(
      new DatagramSocket(loop, std::move(socket), std::move(on_datagram)));
}

DatagramSocket::DatagramSocket(Loop& loop, UniqueFd socket,
                               Callback on_datagram)
    : socket_(std::move(socket)),
      on_datagram_(std::move(on_datagram)),
      watch_(loop, socket_.get(), [this] { Read(); }) {}

DatagramSocket::~DatagramSocket() {
  *alive_ = false;
}

void DatagramSocket::Read() {
  // The extra byte reveals oversized datagrams.
  std::array<std::byte, kMaxDatagram + 1> buffer{};
  auto alive = alive_;
  for (int i = 0; i < kMaxDatagramsPerEvent && *alive; ++i) {
    SocketAddress from;
    from.size = sizeof from.storage;
    ssize_t n =
        ::recvfrom(socket_.get(), buffer.data(), buffer.size(), 0,
                   reinterpret_cast<sockaddr*>(&from.storage), &from.size);
    if (n < 0 && errno != EINTR) {
      return;
    }
    if (n >= 0) {
      on_datagram_(std::span(buffer).first(static_cast<std::size_t>(n)), from);
    }
  }
}

void DatagramSocket::Send(const SocketAddress& to,
                          std::span<const std::byte> datagram) {
  sockaddr_storage own{};
  socklen_t size = sizeof own;
  ::getsockname(socket_.get(), reinterpret_cast<sockaddr*>(&own), &size);
  bool map = own.ss_family == AF_INET6 && to.storage.ss_family == AF_INET;
  SocketAddress address = map ? Mapped(to) : to;
  (void)::sendto(socket_.get(), datagram.data(), datagram.size(), MSG_NOSIGNAL,
                 address.get(), address.size);
}

void DatagramSocket::SendToLinks(const SocketAddress& group,
                                 std::span<const std::byte> datagram) {
  for (int link : MulticastLinks()) {
    ip_mreqn out{};
    out.imr_ifindex = link;
    if (::setsockopt(socket_.get(), IPPROTO_IP, IP_MULTICAST_IF, &out,
                     sizeof out) == 0) {
      Send(group, datagram);
    }
  }
}

}  // namespace ssi::proto
