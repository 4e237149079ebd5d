#include "checkpoint/sockets/tcp_ports.h"

namespace ssi::checkpoint {

SharedPorts::SharedPorts(const Manifest& manifest) {
  for (const auto& saved : manifest.listeners()) {
    if (auto socket = TcpSocket::Take(HostPid{saved.pid()}, saved.fd())) {
      const int before = socket->Get(kReusePort);
      socket->Set(kReusePort, 1);
      listeners_.emplace_back(*std::move(socket), before);
    }
  }
}

SharedPorts::~SharedPorts() {
  for (const auto& [socket, before] : listeners_) {
    socket.Set(kReusePort, before);
  }
}

}  // namespace ssi::checkpoint
