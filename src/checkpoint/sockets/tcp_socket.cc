#include "checkpoint/sockets/tcp_socket.h"

#include <linux/filter.h>
#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "base/disabled_features.h"
#include "checkpoint/processes/held_process.h"
#include "process/descriptors/copy_fd.h"

namespace ssi::checkpoint {

namespace {

// A sockaddr of either address family.
struct KernelAddress {
  sockaddr_storage storage{};
  socklen_t size = sizeof(sockaddr_storage);

  sockaddr* get() { return reinterpret_cast<sockaddr*>(&storage); }
};

constexpr std::size_t kIpv4Offset = 12;  // offset in an IPv4-mapped address

KernelAddress ForFamily(int family, const TcpAddress& address) {
  KernelAddress result;
  result.storage.ss_family = static_cast<sa_family_t>(family);
  if (family == AF_INET) {
    auto* in = reinterpret_cast<sockaddr_in*>(&result.storage);
    std::memcpy(&in->sin_addr, &address.host[kIpv4Offset], sizeof in->sin_addr);
    in->sin_port = htons(address.port);
    result.size = sizeof *in;
  } else {
    auto* in = reinterpret_cast<sockaddr_in6*>(&result.storage);
    std::memcpy(&in->sin6_addr, address.host.data(), address.host.size());
    in->sin6_port = htons(address.port);
    result.size = sizeof *in;
  }
  return result;
}

TcpAddress FromKernel(KernelAddress& from) {
  TcpAddress address;
  if (from.storage.ss_family == AF_INET) {
    const auto* in = reinterpret_cast<sockaddr_in*>(&from.storage);
    address.host[kIpv4Offset - 1] = address.host[kIpv4Offset - 2] = 0xff;
    std::memcpy(&address.host[kIpv4Offset], &in->sin_addr, sizeof in->sin_addr);
    address.port = ntohs(in->sin_port);
  } else if (from.storage.ss_family == AF_INET6) {
    const auto* in = reinterpret_cast<sockaddr_in6*>(&from.storage);
    std::memcpy(address.host.data(), &in->sin6_addr, address.host.size());
    address.port = ntohs(in->sin6_port);
  }
  return address;
}

std::size_t Queued(int fd, unsigned long what) {
  int size = 0;
  return ::ioctl(fd, what, &size) == 0 && size > 0
             ? static_cast<std::size_t>(size)
             : 0;
}

tcp_info InfoOf(int fd) {
  tcp_info info{};
  socklen_t size = sizeof info;
  ::getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size);
  return info;
}

}  // namespace

TcpAddress AddressIn(const sockaddr& address) {
  KernelAddress copy;
  std::memcpy(&copy.storage, &address,
              address.sa_family == AF_INET ? sizeof(sockaddr_in)
                                           : sizeof(sockaddr_in6));
  return FromKernel(copy);
}

Result<TcpSocket> TcpSocket::Take(HostPid process, int fd) {
  SSI_ASSIGN(UniqueFd taken, CopyFdOfStopped(process, fd));
  return TcpSocket(std::move(taken));
}

Result<TcpSocket> TcpSocket::OfCaller(HostPid thread, int fd) {
  SSI_ASSIGN(UniqueFd taken, CopyFdOfCaller(thread, fd));
  return TcpSocket(std::move(taken));
}

Result<TcpSocket> TcpSocket::Make(bool is_ipv4) {
  UniqueFd fd(::socket(is_ipv4 ? AF_INET : AF_INET6,
                       SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  return fd.valid() ? Result<TcpSocket>(TcpSocket(std::move(fd)))
                    : FailErrno(errno, "create a socket");
}

std::uint64_t TcpSocket::Inode() const {
  struct stat info{};
  ::fstat(fd(), &info);
  return info.st_ino;
}

bool TcpSocket::IsTcp() const {
  return (IsIpv4() || Get({SOL_SOCKET, SO_DOMAIN}) == AF_INET6) &&
         Get({SOL_SOCKET, SO_PROTOCOL}) == IPPROTO_TCP;
}

bool TcpSocket::IsIpv4() const {
  return Get({SOL_SOCKET, SO_DOMAIN}) == AF_INET;
}

unsigned TcpSocket::State() const {
  return InfoOf(fd()).tcpi_state;
}

unsigned TcpSocket::AcceptQueueLength() const {
  return InfoOf(fd()).tcpi_unacked;
}

Result<TcpSocket> TcpSocket::Accept() const {
  UniqueFd accepted(::accept4(fd(), nullptr, nullptr, SOCK_CLOEXEC));
  return accepted.valid()
             ? Result<TcpSocket>(TcpSocket(std::move(accepted)))
             : FailErrno(errno, "accept at {}", InWords(BoundAddress()));
}

std::size_t TcpSocket::Unread() const {
  return Queued(fd(), SIOCINQ);
}

std::size_t TcpSocket::Unacked() const {
  return Queued(fd(), SIOCOUTQ);
}

short TcpSocket::Events() const {
  pollfd poll{fd(), POLLIN | POLLPRI | POLLRDHUP, 0};
  ::poll(&poll, 1, 0);
  return poll.revents;
}

Nanos TcpSocket::SinceSent() const {
  return std::chrono::milliseconds(InfoOf(fd()).tcpi_last_data_sent);
}

Nanos TcpSocket::SinceReceived() const {
  return std::chrono::milliseconds(InfoOf(fd()).tcpi_last_data_recv);
}

TcpAddress TcpSocket::BoundAddress() const {
  KernelAddress address;
  ::getsockname(fd(), address.get(), &address.size);
  return FromKernel(address);
}

TcpAddress TcpSocket::Peer() const {
  KernelAddress address;
  ::getpeername(fd(), address.get(), &address.size);
  return FromKernel(address);
}

// SO_PEERNAME takes no more than the exact size of the address.
TcpAddress TcpSocket::LastPeer() const {
  KernelAddress address;
  address.size = IsIpv4() ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
  ::getsockopt(fd(), SOL_SOCKET, SO_PEERNAME, address.get(), &address.size);
  return FromKernel(address);
}

int TcpSocket::Get(SocketOption option) const {
  int value = 0;
  socklen_t size = sizeof value;
  return ::getsockopt(fd(), option.level, option.name, &value, &size) == 0
             ? value
             : 0;
}

void TcpSocket::Set(SocketOption option, int value) const {
  ::setsockopt(fd(), option.level, option.name, &value, sizeof value);
}

void TcpSocket::Prefer(std::optional<unsigned> after) const {
  if (!after) {
    Set({SOL_SOCKET, SO_DETACH_REUSEPORT_BPF}, 0);
    return;
  }
  sock_filter answer{BPF_RET | BPF_K, 0, 0, *after};
  const sock_fprog program{1, &answer};
  ::setsockopt(fd(), SOL_SOCKET, SO_ATTACH_REUSEPORT_CBPF, &program,
               sizeof program);
}

std::string TcpSocket::Congestion() const {
  std::array<char, 16> name{};  // TCP_CA_NAME_MAX
  socklen_t size = name.size() - 1;
  ::getsockopt(fd(), IPPROTO_TCP, TCP_CONGESTION, name.data(), &size);
  return name.data();
}

void TcpSocket::SetCongestion(const std::string& name) const {
  ::setsockopt(fd(), IPPROTO_TCP, TCP_CONGESTION, name.data(),
               static_cast<socklen_t>(name.size()));
}

Result<std::string> TcpSocket::Peek() const {
  std::string data(Unread(), '\0');
  if (data.empty()) {
    return data;
  }
  const ssize_t n =
      ::recv(fd(), data.data(), data.size(), MSG_PEEK | MSG_DONTWAIT);
  if (n != static_cast<ssize_t>(data.size())) {
    return Fail(ErrorCode::kRetry, "{} of {} bytes of a connection were read",
                n, data.size());
  }
  return data;
}

std::string TcpSocket::Receive() const {
  std::string data(Unread(), '\0');
  const ssize_t n = ::recv(fd(), data.data(), data.size(), MSG_DONTWAIT);
  data.resize(static_cast<std::size_t>(std::max<ssize_t>(n, 0)));
  return data;
}

std::size_t TcpSocket::Send(std::string_view data) const {
  std::size_t sent = 0;
  while (sent < data.size()) {
    const ssize_t n = ::send(fd(), data.data() + sent, data.size() - sent,
                             MSG_DONTWAIT | MSG_NOSIGNAL);
    if (n <= 0) {
      break;
    }
    sent += static_cast<std::size_t>(n);
  }
  return sent;
}

// Raising SO_RCVLOWAT grows the buffer beyond the limit for SO_RCVBUF. The peek
// triggers a window update.
void TcpSocket::GrowReceiveBuffer(std::size_t size) const {
  constexpr SocketOption kLeast{SOL_SOCKET, SO_RCVLOWAT};
  const int before = Get(kLeast);
  // That has no effect once the program has set SO_RCVBUF, unless its lock is
  // lifted.
  constexpr SocketOption kBufferLock{SOL_SOCKET,
                                     72};  // SO_BUF_LOCK, Linux 5.15
  const int locks = Get(kBufferLock);
  if (!IsFeatureDisabled("so_buf_lock")) {
    Set(kBufferLock, 0);
  }
  Set(kLeast, static_cast<int>(size));
  Set(kLeast, before);
  Set(kBufferLock, locks);
  char one = 0;
  (void)::recv(fd(), &one, 1, MSG_PEEK | MSG_DONTWAIT);
}

void TcpSocket::Disconnect() const {
  sockaddr nothing{};
  nothing.sa_family = AF_UNSPEC;
  (void)::connect(fd(), &nothing, sizeof nothing);
}

Status TcpSocket::Bind(const TcpAddress& address) const {
  KernelAddress to = ForFamily(Get({SOL_SOCKET, SO_DOMAIN}), address);
  // EINVAL: already bound; the socket keeps its address.
  return ::bind(fd(), to.get(), to.size) == 0 || errno == EINVAL
             ? Status()
             : FailErrno(errno, "{}", InWords(address));
}

int TcpSocket::Connect(const TcpAddress& address) const {
  KernelAddress to = ForFamily(Get({SOL_SOCKET, SO_DOMAIN}), address);
  return ::connect(fd(), to.get(), to.size) == 0 ? 0 : errno;
}

}  // namespace ssi::checkpoint
