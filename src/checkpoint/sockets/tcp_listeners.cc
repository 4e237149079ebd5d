#include "checkpoint/sockets/tcp_listeners.h"

#include <unistd.h>

#include <cstring>
#include <map>
#include <thread>

#include "checkpoint/criu/edit_image.h"
#include "checkpoint/criu_images.pb.h"
#include "checkpoint/sockets/tcp_connect.h"

namespace ssi::checkpoint {

namespace {

// How long a closed connection occupies its port (TIME_WAIT).
constexpr std::chrono::seconds kTimeWaitTimeout{65};
constexpr std::chrono::milliseconds kBetweenListens{200};

Result<TcpSocket> ListenAt(const TcpAddress& address, bool shares_port) {
  SSI_ASSIGN(TcpSocket socket, TcpSocket::Make(address.IsIpv4()));
  socket.Set(kReuseAddress, 1);
  socket.Set(kReusePort, shares_port ? 1 : 0);
  SSI_TRY(socket.Bind(address));
  if (::listen(socket.fd(), 1) != 0) {
    return FailErrno(errno, "listen on {}", InWords(address));
  }
  return socket;
}

// 0, or the errno of listening there.
int TryToListen(const TcpAddress& address) {
  const auto socket = ListenAt(address, /*shares_port=*/true);
  return socket ? 0 : socket.error().sys_errno;
}

bool IsUsed(const TcpAddress& address) {
  return std::ranges::any_of(
      ReadTcp(HostPid{::getpid()}), [&address](const TcpLine& line) {
        return line.own.port == address.port && line.inode != 0;
      });
}

// Only a job with an undo log is traced, and can be redirected.
bool MayMove(const Manifest& manifest, const TcpListener& listener) {
  return listener.is_private() && manifest.undo_segment() != 0;
}

TcpAddress FirstAddressOf(const TcpListener& listener) {
  return listener.former_addresses().empty()
             ? AddressOf(listener)
             : AddressOf(listener.former_addresses(0));
}

void MoveListener(TcpListener& listener, const TcpAddress& to) {
  const TcpAddress from = AddressOf(listener);
  if (from != to && !std::ranges::contains(listener.former_addresses(), from,
                                           AddressOf<TcpEnd>)) {
    SetAddress(from, *listener.add_former_addresses());
  }
  SetAddress(to, listener);
}

void WriteAddress(const TcpAddress& address, criu::InetSocket& socket) {
  const std::size_t size = std::min(
      address.host.size(),
      sizeof(std::uint32_t) * static_cast<std::size_t>(socket.address_size()));
  std::memcpy(socket.mutable_address()->mutable_data(),
              address.host.end() - size, size);
  socket.set_port(address.port);
  socket.clear_interface();
}

}  // namespace

Status CheckListeners(const Manifest& manifest) {
  const auto end = std::chrono::steady_clock::now() + kTimeWaitTimeout;
  for (const auto& listener : manifest.listeners()) {
    if (MayMove(manifest, listener)) {
      continue;
    }
    const TcpAddress address = AddressOf(listener);
    int error = 0;
    while ((error = TryToListen(address)) == EADDRINUSE && !IsUsed(address) &&
           std::chrono::steady_clock::now() < end) {
      std::this_thread::sleep_for(kBetweenListens);
    }
    if (error == EADDRINUSE) {
      return Fail(
          ErrorCode::kDenied,
          "port {}, where process {} ({}) listens, is in use on this machine",
          address.port, listener.pid(), listener.program());
    }
    if (error == EADDRNOTAVAIL) {
      return Fail(ErrorCode::kDenied,
                  "process {} ({}) listens on {}, which is not an address of "
                  "this machine",
                  listener.pid(), listener.program(), InWords(address));
    }
  }
  return {};
}

bool ReservedPorts::TryPort(const std::vector<TcpListener*>& listeners,
                            std::uint16_t port) {
  std::vector<TcpSocket> held;
  for (const TcpListener* listener : listeners) {
    const TcpAddress wanted{FirstAddressOf(*listener).host, port};
    auto socket = ListenAt(wanted, !held.empty());
    if (!socket && socket.error().sys_errno != EADDRINUSE) {
      socket = ListenAt(wanted.OnLoopback(), !held.empty());
    }
    if (!socket) {
      return false;
    }
    socket->Set(kReusePort, 1);
    port = socket->BoundAddress().port;
    held.push_back(*std::move(socket));
  }
  for (std::size_t i = 0; i < held.size(); ++i) {
    MoveListener(*listeners[i], held[i].BoundAddress());
    sockets_.push_back(std::move(held[i]));
  }
  return true;
}

Status ReservedPorts::Reserve(Manifest& manifest, const std::string& images) {
  std::map<std::uint16_t, std::vector<TcpListener*>> by_port;
  for (TcpListener& listener : *manifest.mutable_listeners()) {
    if (MayMove(manifest, listener)) {
      by_port[AddressOf(listener).port].push_back(&listener);
    }
  }
  if (by_port.empty()) {
    return {};
  }
  std::erase_if(by_port, [this](const auto& entry) {
    const auto& [port, listeners] = entry;
    return TryPort(listeners, FirstAddressOf(*listeners.front()).port) ||
           TryPort(listeners, port);
  });
  for (const auto& [port, listeners] : by_port) {
    if (!TryPort(listeners, 0)) {
      return Fail(ErrorCode::kDenied,
                  "this machine has no substitute for {}, where {} listens",
                  InWords(AddressOf(*listeners.front())),
                  listeners.front()->program());
    }
  }
  return EditImage<criu::FileEntry>(
      images + "/files.img", [&](criu::FileEntry& entry) {
        for (const TcpListener& listener : manifest.listeners()) {
          if (!listener.former_addresses().empty() &&
              entry.inet().inode() == listener.inode()) {
            WriteAddress(AddressOf(listener), *entry.mutable_inet());
          }
        }
      });
}

// Closing is not enough: the process that waits for CRIU has copies.
void ReservedPorts::Release() {
  for (const TcpSocket& socket : std::exchange(sockets_, {})) {
    ::shutdown(socket.fd(), SHUT_RDWR);
  }
}

}  // namespace ssi::checkpoint
