#include "node/hosting/sessions.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "base/fd_reserve.h"
#include "proto/key.h"

namespace ssi {

namespace {

// Returns the limit as of the first call.
rlimit InitialFileLimit() {
  static const rlimit kInitial = [] {
    rlimit limit{};
    ::getrlimit(RLIMIT_NOFILE, &limit);
    return limit;
  }();
  return kInitial;
}

}  // namespace

void RaiseDaemonFileLimit() {
  (void)InitialFileLimit();
  RaiseFileLimit();
}

wire::GuestsLeave LeaveBecause(const std::string& reason, bool node_ends) {
  wire::GuestsLeave leave;
  leave.set_reason(reason);
  leave.set_node_ends(node_ends);
  return leave;
}

std::string TextOf(const proto::SessionId& session) {
  return {reinterpret_cast<const char*>(session.data()), session.size()};
}

Result<wire::SessionOpened> NewSession() {
  SSI_ASSIGN(auto key, proto::Key::Random());
  proto::SessionId id;
  SSI_TRY(RandomBytes(id));
  wire::SessionOpened opened;
  opened.set_session(TextOf(id));
  opened.set_key(key.bytes().data(), key.bytes().size());
  return opened;
}

wire::GuestMessage ConnectionOf(const proto::Greeted& greeted) {
  wire::GuestMessage message;
  auto& connection = *message.mutable_connection();
  connection.set_session(TextOf(greeted.preamble.session));
  connection.set_purpose(static_cast<std::uint32_t>(greeted.preamble.purpose));
  connection.set_number(greeted.preamble.number);
  connection.set_version(greeted.preamble.version);
  return message;
}

double GraceFor(const DaemonOptions& options,
                const wire::OpenSession& request) {
  const auto own = static_cast<double>(options.grace.count());
  return request.grace_seconds() == 0
             ? own
             : std::min(own, static_cast<double>(request.grace_seconds()));
}

Result<pid_t> SpawnSsid(const std::string& ssid, const char* role,
                        UniqueFd socket) {
  const std::string number = std::to_string(socket.get());
  const rlimit files = InitialFileLimit();
  const pid_t pid = ::fork();
  if (pid < 0) {
    return FailErrno(errno, "fork");
  }
  if (pid == 0) {
    // All other fds are close-on-exec.
    ::fcntl(socket.get(), F_SETFD, 0);
    ::setrlimit(RLIMIT_NOFILE, &files);
    sigset_t none;
    sigemptyset(&none);
    ::sigprocmask(SIG_SETMASK, &none, nullptr);
    ::execl(ssid.c_str(), "ssid", role, number.c_str(), nullptr);
    ::_exit(127);
  }
  return pid;
}

}  // namespace ssi
