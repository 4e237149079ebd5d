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

// Processes of this program that serve one session with another node each, in
// one role.
//
// Owner:   the daemon.
// Threads: the loop's.
class SessionHosts {
 public:
  // `ended`: a session is over, because its process is.
  SessionHosts(Loop& loop, const char* role,
               std::function<void(const std::string& session)> ended)
      : loop_(loop), role_(role), ended_(std::move(ended)) {}
  ~SessionHosts() = default;
  SessionHosts(const SessionHosts&) = delete;
  SessionHosts& operator=(const SessionHosts&) = delete;
  SessionHosts(SessionHosts&&) = delete;
  SessionHosts& operator=(SessionHosts&&) = delete;

  // Starts one. Whether the node serves that is decided before.
  Result<wire::SessionOpened> Open(const wire::GuestSetup& setup);
  [[nodiscard]] bool Has(const proto::Greeted& greeted) const;
  // A greeted connection of a session that is here.
  void Connect(proto::Greeted greeted);
  void Send(const std::string& session, const wire::GuestMessage& message,
            std::vector<UniqueFd> fds = {}) const;
  void End(const std::string& session) { hosts_.erase(session); }

 private:
  Loop& loop_;
  const char* role_;
  std::function<void(const std::string& session)> ended_;
  std::map<std::string, std::unique_ptr<MessageSocket>> hosts_;
};

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_SESSION_HOSTS_H_
