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
#include "node/options.h"
#include "proto/control.pb.h"
#include "proto/greeting.h"

namespace ssi {

// The guest supervisors of this node: one for each job that has a process
// here, and one in reserve that is started already.
//
// Owner:   the daemon.
// Threads: the loop's.
class GuestHosts {
 public:
  struct Hooks {
    // Whether a node of the cluster can be reached.
    std::function<bool(const std::string& node)> is_up;
    // One more wants to come: SetLimits is to be called now.
    std::function<void()> look_at_limits;
  };
  GuestHosts(Loop& loop, const Clock& clock, const DaemonOptions& options,
             Hooks hooks);
  ~GuestHosts();
  GuestHosts(const GuestHosts&) = delete;
  GuestHosts& operator=(const GuestHosts&) = delete;
  GuestHosts(GuestHosts&&) = delete;
  GuestHosts& operator=(GuestHosts&&) = delete;

  // Starts the one in reserve.
  void Prepare();
  // A camp for a job, of which this process is to come first, or why this node
  // has none for it.
  Result<wire::SessionOpened> Open(const wire::OpenSession& request);
  // A greeted connection of a session: is answered, and goes to its host.
  void Connect(proto::Greeted greeted);
  // Its home supervisor is gone: nothing of it may go on here.
  void EndJob(const std::string& job);
  // Nor can its daemon tell any more when its jobs end: of those that have
  // nothing here now nothing is kept.
  void OnNodeDown(const std::string& node);
  // After SIGCHLD.
  void Reap();
  // Asks all guests to go home, but those of the homes `but_of`.
  void AskToLeave(const std::string& reason,
                  const std::vector<std::string>& but_of = {});
  // Whether List has all of those that were asked.
  [[nodiscard]] bool KnowsAsked() const;

  // From now on; while it is closed, those that are here may stay.
  void SetLimits(balancer::GuestLimits limits);
  // The one that has most memory.
  void AskLargestToLeave(const std::string& reason);
  // They stand still, or go on.
  void Freeze(bool frozen);

  [[nodiscard]] unsigned guests() const;
  // Of the jobs that have or had guests here.
  [[nodiscard]] std::size_t homes() const;
  // Of all guests, as last reported.
  [[nodiscard]] std::uint64_t memory() const;
  // What they are said to need yet.
  [[nodiscard]] std::uint64_t promised() const;
  // What is on its way here.
  [[nodiscard]] balancer::Arrivals& arrivals() { return arrivals_; }
  void List(wire::ProcessesResponse& list) const;

 private:
  struct Host {
    pid_t pid = -1;
    std::unique_ptr<MessageSocket> socket;
    std::string job;   // empty: in reserve
    std::string home;  // of the job
    wire::ProcessesResponse processes;
    unsigned remote_jobs = 0;  // more than one while an old one ends
    // What its processes will need of memory, as their user says.
    std::map<std::int32_t, std::uint64_t> needs;
    bool asked = false;  // to leave, and has not said yet who is here
    double grace_seconds = 0;
  };
  Result<std::shared_ptr<Host>> Start();
  Result<std::shared_ptr<Host>> HostOf(const wire::OpenSession& request);
  void SetUp(const Host& host);
  void Retire(std::shared_ptr<Host> host);
  void OnArrival(Host& host, const wire::GuestArrival& wanted);
  Status Admit(const balancer::Arrival& arrival);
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
