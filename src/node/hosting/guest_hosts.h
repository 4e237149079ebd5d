// Starts and controls this node's guest supervisors, one per job with processes
// here. Admits guests and hands their connections to the supervisors over Unix
// sockets. Used by the daemon, Hosting and JobRouter.
#ifndef SSI_NODE_HOSTING_GUEST_HOSTS_H_
#define SSI_NODE_HOSTING_GUEST_HOSTS_H_

#include <sys/types.h>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "balancer/arrivals.h"
#include "base/clock.h"
#include "base/loop.h"
#include "base/message_socket.h"
#include "base/result.h"
#include "node/hosting/guest_usage.h"
#include "node/hosting/sessions.h"
#include "node/options.h"
#include "proto/control.pb.h"
#include "proto/greeting.h"

namespace ssi {

// One spare supervisor is started in advance.
//
// Owner:   the daemon.
// Threads: event loop thread only.
class GuestHosts {
 public:
  struct Hooks {
    // Whether a node of the cluster can be reached.
    std::function<bool(const std::string& node)> is_up;
    // Called before each admission; must call SetLimits().
    std::function<void()> refresh_limits;
    // Returns why the guest could not stay long enough, or "".
    std::function<std::string(const balancer::Arrival&)> why_refused;
  };
  GuestHosts(Loop& loop, const Clock& clock, const DaemonOptions& options,
             Hooks hooks);
  ~GuestHosts();
  GuestHosts(const GuestHosts&) = delete;
  GuestHosts& operator=(const GuestHosts&) = delete;
  GuestHosts(GuestHosts&&) = delete;
  GuestHosts& operator=(GuestHosts&&) = delete;

  // Starts the spare supervisor.
  void Prepare();
  // Opens a remote job for the first process of a job. Fails if this node
  // refuses the process.
  Result<wire::SessionOpened> Open(const wire::OpenSession& request);
  // Answers a connection's preamble and passes the connection to its session's
  // supervisor.
  void Connect(proto::Greeted greeted);
  // Terminates everything of a job whose home supervisor is gone.
  void EndJob(const std::string& job);
  // Retires the idle supervisors of the jobs from `node`, whose daemon can no
  // longer report when they exit.
  void OnNodeDown(const std::string& node);
  // Call after SIGCHLD.
  void Reap();
  void AskToLeave(const wire::GuestsLeave& leave,
                  const HomeFilter& from = AnyHome);
  void SendToAll(const wire::GuestMessage& message) const;
  // Returns whether List() includes all guests that were asked to leave.
  [[nodiscard]] bool IsGuestListCurrent() const;

  // Sets the limits for new guests. Closing the node evicts no guest.
  void SetLimits(balancer::GuestLimits limits);
  // Asks the guest with the most memory to return home.
  void AskLargestToLeave(const std::string& reason);
  // Stops or resumes all guests.
  void Freeze(bool frozen);

  [[nodiscard]] bool Has(const proto::SessionId& session) const;
  [[nodiscard]] bool HasSessions() const { return !sessions_.empty(); }
  [[nodiscard]] unsigned guests() const;
  // Includes the guests in transit in the counts.
  [[nodiscard]] std::map<std::string, GuestUsage> UsageByJob() const;
  // Total memory of all guests, as last reported.
  [[nodiscard]] std::uint64_t memory() const;
  // Memory that guests have declared but not yet used.
  [[nodiscard]] std::uint64_t promised() const;
  // Reservations for the guests in transit.
  [[nodiscard]] balancer::Arrivals& arrivals() { return arrivals_; }
  void List(wire::ProcessesResponse& list) const;

 private:
  struct Host {
    pid_t pid = -1;
    std::unique_ptr<MessageSocket> socket;
    std::string job;   // empty for the spare
    std::string home;  // of the job
    wire::ProcessesResponse processes;
    unsigned remote_jobs = 0;  // more than one while an old one closes
    GuestUsageMeter::Needs needs;
    GuestUsageMeter usage;
    bool asked = false;  // asked to leave; its process list is pending
    double grace_seconds = 0;
  };
  Result<std::shared_ptr<Host>> Start(const std::string& release);
  Result<std::shared_ptr<Host>> HostOf(const wire::OpenSession& request);
  void SetUp(const Host& host);
  void Retire(std::shared_ptr<Host> host);
  void OnArrival(Host& host, const wire::GuestArrival& wanted);
  Status Admit(const balancer::Arrival& arrival);
  void OnLeft(Host& host, std::int32_t pid);
  void OnList(Host& host, wire::ProcessesResponse processes);
  void OnMessage(const std::shared_ptr<Host>& host,
                 std::span<const std::byte> data);
  static void Send(const Host& host, const wire::GuestMessage& message,
                   std::vector<UniqueFd> fds = {});

  Loop& loop_;
  const Clock& clock_;
  const DaemonOptions& options_;
  Hooks hooks_;
  balancer::GuestLimits limits_;
  balancer::Arrivals arrivals_;
  std::vector<std::shared_ptr<Host>> hosts_;
  std::shared_ptr<Host> reserve_;
  std::map<std::string, std::weak_ptr<Host>> sessions_;
  Timer reserve_timer_;
};

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_GUEST_HOSTS_H_
