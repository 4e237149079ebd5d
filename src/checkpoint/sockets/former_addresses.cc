#include "checkpoint/sockets/former_addresses.h"

#include <fcntl.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "checkpoint/sockets/tcp_connect.h"
#include "process/memory/memory.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/threads.h"

namespace ssi::checkpoint {

namespace {

bool IsInternetAddress(const sockaddr* address) {
  return address != nullptr &&
         (address->sa_family == AF_INET || address->sa_family == AF_INET6);
}

auto ReadLocalHosts() {
  std::set<decltype(TcpAddress::host)> hosts;
  if (ifaddrs* all = nullptr; ::getifaddrs(&all) == 0) {
    for (const ifaddrs* one = all; one != nullptr; one = one->ifa_next) {
      if (IsInternetAddress(one->ifa_addr)) {
        hosts.insert(AddressIn(*one->ifa_addr).host);
      }
    }
    ::freeifaddrs(all);
  }
  return hosts;
}

// This /proc shows only the job.
std::vector<TcpLine> ReadListenersOfJob() {
  std::set<std::string> open;
  for (const HostPid pid : AllProcesses()) {
    for (FdLink& link : FdLinksOf(pid).value_or(FdLinks())) {
      open.insert(std::move(link.target));
    }
  }
  auto lines = ReadTcp(HostPid{::getpid()});
  std::erase_if(lines, [&open](const TcpLine& line) {
    return line.state != TCP_LISTEN ||
           !open.contains(fmt::format("socket:[{}]", line.inode));
  });
  return lines;
}

}  // namespace

FormerAddresses& FormerAddresses::OfJob() {
  static FormerAddresses addresses;
  return addresses;
}

Status FormerAddresses::Load(const Manifest& manifest) {
  *this = {};
  local_hosts_ = ReadLocalHosts();
  for (const std::string& bytes : manifest.host_addresses()) {
    Host host{};
    bytes.copy(reinterpret_cast<char*>(host.data()), host.size());
    if (!local_hosts_.contains(host)) {
      former_hosts_.insert(host);
    }
  }
  for (const TcpListener& saved : manifest.listeners()) {
    SSI_ASSIGN(const auto socket,
               TcpSocket::Take(HostPid{saved.pid()}, saved.fd()));
    if (!saved.is_private() && saved.inode() != 0) {
      public_.insert(socket.Inode());
    }
    const auto& former = saved.former_addresses();
    for (const TcpEnd& address : former) {
      moved_from_[socket.Inode()].push_back(AddressOf(address));
    }
    if (!former.empty() && AddressOf(former[0]) != AddressOf(saved)) {
      present_ports_[AddressOf(former[0]).port] = AddressOf(saved).port;
      changes_.push_back(fmt::format(
          "process {} ({}) listens on {}, since {} is not available here",
          saved.pid(), saved.program(), InWords(AddressOf(saved)),
          InWords(AddressOf(former[0]))));
    }
  }
  return {};
}

void FormerAddresses::Save(const std::set<std::uint16_t>& served,
                           Manifest& manifest) {
  std::set<Host> hosts = ReadLocalHosts();
  hosts.insert(former_hosts_.begin(), former_hosts_.end());
  for (const Host& host : hosts) {
    manifest.add_host_addresses(host.data(), host.size());
  }
  for (TcpListener& listener : *manifest.mutable_listeners()) {
    const std::uint16_t port = AddressOf(listener).port;
    if (served.contains(port) && port != PresentPort(static_cast<std::uint16_t>(
                                             manifest.task().port()))) {
      public_.insert(listener.inode());
    }
    listener.set_is_private(!public_.contains(listener.inode()));
    if (const auto moved = moved_from_.find(listener.inode());
        moved != moved_from_.end()) {
      for (const TcpAddress& address : moved->second) {
        SetAddress(address, *listener.add_former_addresses());
      }
    }
  }
}

bool FormerAddresses::IsOwnHost(const TcpAddress& address) const {
  constexpr std::size_t kFirstIpv4Byte = 12;
  return address.IsAny() || local_hosts_.contains(address.host) ||
         former_hosts_.contains(address.host) ||
         (address.IsIpv4() && address.host[kFirstIpv4Byte] == IN_LOOPBACKNET);
}

bool FormerAddresses::MayBeFormer(const TcpAddress& address) const {
  return former_hosts_.contains(address.host) ||
         (IsOwnHost(address) &&
          std::ranges::any_of(moved_from_, [&](const auto& entry) {
            return std::ranges::contains(entry.second, address.port,
                                         &TcpAddress::port);
          }));
}

// Loopback stands in for a former host; see Bind().
bool FormerAddresses::Accepts(const TcpAddress& listener,
                              const TcpAddress& address) const {
  if (listener.IsAny()) {
    return listener.port == address.port &&
           (address.IsIpv4() || !listener.IsIpv4());
  }
  return listener == address ||
         (listener == address.OnLoopback() &&
          (address.IsAny() || former_hosts_.contains(address.host)));
}

std::optional<TcpAddress> FormerAddresses::Redirect(
    const TcpAddress& address) const {
  if (!MayBeFormer(address)) {
    return address;
  }
  bool is_former_port = false;
  for (const TcpLine& listener : ReadListenersOfJob()) {
    const auto moved = moved_from_.find(listener.inode);
    auto names =
        moved == moved_from_.end() ? std::vector<TcpAddress>() : moved->second;
    is_former_port |=
        std::ranges::contains(names, address.port, &TcpAddress::port);
    names.push_back(listener.own);
    if (std::ranges::any_of(names, [&](const TcpAddress& name) {
          return Accepts(name, address);
        })) {
      const TcpAddress here =
          former_hosts_.contains(address.host) ? address.OnLoopback() : address;
      return listener.own.IsAny() ? TcpAddress{here.host, listener.own.port}
                                  : listener.own;
    }
  }
  return is_former_port ? std::nullopt : std::optional(address);
}

bool FormerAddresses::LeavesJob(const TcpAddress& address) const {
  const auto target = Redirect(address);
  if (!target) {
    return false;
  }
  if (!IsOwnHost(*target) && !ReadLocalHosts().contains(target->host)) {
    return true;
  }
  const auto listens = [&target](const TcpLine& line) {
    return line.state == TCP_LISTEN && line.own.port == target->port;
  };
  // A client may try before the job's own server is up.
  return std::ranges::any_of(ReadTcp(HostPid{::getpid()}), listens) &&
         std::ranges::none_of(ReadListenersOfJob(), listens);
}

// Starts the connection. A blocking call then runs: it finds the socket
// connecting, ignores its own address, and waits (__inet_stream_connect).
std::optional<std::int64_t> FormerAddresses::Connect(
    const TcpSocket& socket, const TcpAddress& address) const {
  const auto target = Redirect(address);
  if (!target) {
    return -ECONNREFUSED;
  }
  if (target == address) {
    return std::nullopt;
  }
  const bool blocks = (::fcntl(socket.fd(), F_GETFL) & O_NONBLOCK) == 0;
  const ScopedNonBlocking now(socket);
  const int error = socket.Connect(*target);
  return blocks && (error == EINPROGRESS || error == EALREADY)
             ? std::nullopt
             : std::optional(-error);
}

// A listener that has moved still occupies its former port for the job.
std::optional<std::int64_t> FormerAddresses::Bind(
    const TcpSocket& socket, const TcpAddress& address) const {
  if (const auto listener = Redirect(address);
      listener && listener->port != address.port) {
    return -EADDRINUSE;
  }
  if (!former_hosts_.contains(address.host)) {
    return std::nullopt;
  }
  const Status bound = socket.Bind(address.OnLoopback());
  return bound ? 0 : -bound.error().sys_errno;
}

std::optional<std::int64_t> FormerAddresses::BeforeCall(
    HostPid thread, std::uint64_t nr, const CallArgs& args) const {
  sockaddr_in6 given{};
  const auto* generic = reinterpret_cast<const sockaddr*>(&given);
  const std::size_t size =
      std::min<std::size_t>(static_cast<socklen_t>(args[2]), sizeof given);
  if ((former_hosts_.empty() && moved_from_.empty()) ||
      !ReadMemory(thread, RemoteAddr{args[1]},
                  std::as_writable_bytes(std::span(&given, 1)).first(size)) ||
      !IsInternetAddress(generic) || !MayBeFormer(AddressIn(*generic))) {
    return std::nullopt;
  }
  const auto socket = TcpSocket::OfCaller(thread, static_cast<int>(args[0]));
  if (!socket || !socket->IsTcp()) {
    return std::nullopt;
  }
  return nr == SYS_bind ? Bind(*socket, AddressIn(*generic))
                        : Connect(*socket, AddressIn(*generic));
}

}  // namespace ssi::checkpoint
