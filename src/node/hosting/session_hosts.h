// Spawns one ssid child process per session, in a given role, and passes the
// session's connections to it over a Unix socket. Used for job hosts
// (JobHosts), task hosts (TaskHosts) and the daemon's file hosts
// (src/fs/mount).
#ifndef SSI_NODE_HOSTING_SESSION_HOSTS_H_
#define SSI_NODE_HOSTING_SESSION_HOSTS_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/message_socket.h"
#include "base/result.h"
#include "proto/control.pb.h"
#include "proto/greeting.h"

namespace ssi {

// Owner:   the daemon.
// Threads: event loop thread only.
class SessionHosts {
 public:
  using OnMessage = std::function<void(const std::string& session,
                                       const wire::GuestMessage&)>;

  // `ended` is called when a session's process has exited.
  SessionHosts(Loop& loop, const char* role,
               std::function<void(const std::string& session)> ended,
               OnMessage on_message = {})
      : loop_(loop),
        role_(role),
        ended_(std::move(ended)),
        on_message_(std::move(on_message)) {}
  ~SessionHosts() = default;
  SessionHosts(const SessionHosts&) = delete;
  SessionHosts& operator=(const SessionHosts&) = delete;
  SessionHosts(SessionHosts&&) = delete;
  SessionHosts& operator=(SessionHosts&&) = delete;

  // Starts a process for a new session. The caller has already admitted it.
  // `release` is as for SsidOfRelease().
  Result<wire::SessionOpened> Open(const wire::GuestSetup& setup,
                                   const std::string& release = "");
  [[nodiscard]] bool Has(const proto::SessionId& session) const;
  // Hands over a connection for which Has() is true.
  void Connect(proto::Greeted greeted);
  void Send(const std::string& session, const wire::GuestMessage& message,
            std::vector<UniqueFd> fds = {}) const;
  void SendToAll(const wire::GuestMessage& message) const;
  [[nodiscard]] std::vector<pid_t> Pids() const;
  void End(const std::string& session) { hosts_.erase(session); }
  [[nodiscard]] pid_t PidOf(const std::string& session) const {
    return hosts_.at(session).pid;
  }

 private:
  struct Host {
    pid_t pid = 0;
    std::unique_ptr<MessageSocket> socket;
  };

  Loop& loop_;
  const char* role_;
  std::function<void(const std::string& session)> ended_;
  OnMessage on_message_;
  std::map<std::string, Host> hosts_;
};

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_SESSION_HOSTS_H_
