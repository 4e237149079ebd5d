#include "tasks/ports/task_listener.h"

#include <netinet/tcp.h>
#include <unistd.h>

#include "checkpoint/sockets/tcp_socket.h"
#include "process/procfs/proc_files.h"

namespace ssi::tasks {

bool TaskListener::IsStillOpen() const {
  return ProcLink(process, fmt::format("fd/{}", fd)) == link;
}

std::map<std::uint16_t, TaskListener> ListenersOf(
    const std::vector<pid_t>& processes) {
  std::map<std::string, TaskListener> sockets;
  for (const pid_t pid : processes) {
    for (const auto& [fd, link] : FdLinksOf(HostPid{pid}).value_or(FdLinks())) {
      if (link.starts_with("socket:")) {
        sockets.try_emplace(link, TaskListener{"", HostPid{pid}, fd, link});
      }
    }
  }
  std::map<std::uint16_t, TaskListener> listeners;
  if (sockets.empty()) {
    return listeners;
  }
  for (const auto& line : checkpoint::ReadTcp(HostPid{::getpid()})) {
    const auto socket = sockets.find(fmt::format("socket:[{}]", line.inode));
    if (line.state == TCP_LISTEN && socket != sockets.end()) {
      socket->second.address =
          InWords(line.own.IsAny() ? line.own.OnLoopback() : line.own);
      listeners.try_emplace(line.own.port, socket->second);
    }
  }
  return listeners;
}

std::uint16_t FreePort(std::uint16_t wanted) {
  for (const std::uint16_t port : {wanted, std::uint16_t{0}}) {
    checkpoint::TcpAddress any{.port = port};
    any.host[10] = any.host[11] = UINT8_MAX;  // IPv4
    const auto socket = checkpoint::TcpSocket::Make(/*is_ipv4=*/true);
    if (socket && socket->Bind(any)) {
      return socket->BoundAddress().port;
    }
  }
  return wanted;
}

}  // namespace ssi::tasks
