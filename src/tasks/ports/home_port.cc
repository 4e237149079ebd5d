#include "tasks/ports/home_port.h"

#include <unistd.h>

#include "base/fd_reserve.h"
#include "base/this_machine.h"
#include "checkpoint/restart/restarted_job.h"
#include "proto/address.h"
#include "proto/socket.h"
#include "tasks/ports/peer_user.h"

namespace ssi::tasks {

Status HomePort::Listen(Loop& loop) {
  const auto listen = [&](const std::string& host, std::uint16_t port) {
    auto listener =
        proto::Listener::Make(loop, fmt::format("{}:{}", host, port),
                              std::bind_front(&HomePort::OnConnection, this));
    if (!listener && listener.error().sys_errno == EADDRINUSE) {
      listener.error().message = fmt::format(
          "port {} is in use on {}: choose another with --port HOME_PORT:{}, "
          "or any free one with 0:{}",
          port, HostName(), option_.task_port, option_.task_port);
    }
    return listener;
  };
  const bool is_local = option_.address.empty();
  SSI_ASSIGN(listener_, listen(is_local ? "127.0.0.1" : option_.address,
                               option_.home_port));
  if (!is_local) {
    say_("listening on " + listener_->address());
    return {};
  }
  // Most clients try this address first, so no other user may have it.
  SSI_ASSIGN(const auto bound, proto::ParseHostPort(listener_->address()));
  if (auto ipv6 = listen("[::1]", bound.port)) {
    ipv6_listener_ = *std::move(ipv6);
  } else if (ipv6.error().sys_errno == EADDRINUSE) {
    return std::unexpected(ipv6.error());
  }
  say_(fmt::format(
      "listening on localhost:{0}; from another computer, use ssh -L "
      "{0}:localhost:{0} {1}",
      bound.port, HostName()));
  return {};
}

std::string HomePort::WhyRefused(const UniqueFd& socket) const {
  constexpr int kFewFds = 256;
  if (const Status room =
          socket.get() < kFewFds ? Status() : CheckDescriptorHeadroom();
      !room) {
    return room.error().message;
  }
  if (option_.admits_any_user) {
    return "";
  }
  const auto user = UserOfPeer(socket.get());
  return !user ? user.error().message + " (--any-user admits all)"
         : *user != ::geteuid()
             ? fmt::format("it is from user {} (--any-user admits all)", *user)
             : "";
}

void HomePort::OnConnection(UniqueFd socket) {
  proto::ResetOnClose(socket.get());  // unless a task answers it
  const std::string reason = WhyRefused(socket);
  if (reason.empty()) {
    admit_(std::move(socket));
  } else if (said_.insert(reason).second) {
    say_("a connection was refused: " + reason);
  }
}

}  // namespace ssi::tasks
