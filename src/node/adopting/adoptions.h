// The daemon's registry of adopted processes: those that it manages although
// ssirun did not start them. Adopts on request or automatically by CPU usage.
// JobRouter forwards the requests about such processes here.
#ifndef SSI_NODE_ADOPTING_ADOPTIONS_H_
#define SSI_NODE_ADOPTING_ADOPTIONS_H_

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "balancer/cpu_credit.h"
#include "base/clock.h"
#include "base/loop.h"
#include "base/routine_timer.h"
#include "node/adopting/active_processes.h"
#include "node/adopting/adoption_history.h"
#include "node/adopting/supervisor_launcher.h"
#include "node/control/control_server.h"
#include "process/procfs/processes.h"
#include "proto/control.pb.h"

namespace ssi {

// An adopted process is the root ("head") of a process tree that includes all
// its descendants. While the tree is at home it is only an entry in this class,
// which lists it and answers requests for it. A home supervisor is started for
// a migration and exits once all processes are home again
// (job/adoption/idle_exit.h).
//
// Owner:   the daemon.
// Threads: event loop thread only.
class Adoptions {
 public:
  using Respond = std::function<void(wire::Response)>;

  // `adopts` returns whether CPU-bound processes are currently to be adopted
  // automatically.
  Adoptions(Loop& loop, const Clock& clock, std::string node,
            ControlServer& jobs, std::function<bool()> adopts);

  // Returns an error response if `pid` is not under ssirun and the request may
  // not address it; otherwise nullopt.
  [[nodiscard]] std::optional<wire::Response> Refuse(
      pid_t pid, const wire::Request& request) const;
  void Ask(pid_t pid, const wire::Request& request, const Respond& respond,
           int tries = 0);
  // Amends the jobs' process list so that each adopted tree appears exactly
  // once.
  void Complete(const wire::ProcessesRequest& wanted,
                wire::ProcessesResponse& list) const;

  // Handles the registration of a supervisor of adopted processes. Returns the
  // reason for rejecting it, or an empty string.
  std::string OnRegister(const wire::RegisterJob& job);
  void OnParting(const wire::Parting& parting);
  void OnWaited(pid_t pid, Nanos waited) { active_.OnWaited(pid, waited); }

  // Returns the root pids, keyed by the job ids that the trees have in
  // listings.
  [[nodiscard]] std::map<std::string, pid_t> heads() const;
  // Returns whether a process is adopted or soon will be, so that the balancer
  // needs the nodes' loads.
  [[nodiscard]] bool NeedsBalancing() const {
    return !adopted_trees_.empty() || expects_;
  }

 private:
  enum class By : std::uint8_t { kPerson, kRule };
  struct AdoptedTree {
    ProcessIdentity head;
    By by;
    std::string id;
  };
  struct Known {
    ProcessIdentity process;
    AdoptionHistory past{};
  };

  void Look();
  // Returns the delay until the next scan.
  Nanos AdoptByRule();
  void Adopt(pid_t pid, By by);
  // Returns the root of the adopted tree that contains `pid`, or 0.
  [[nodiscard]] pid_t HeadOf(pid_t pid) const;
  AdoptionHistory& HistoryOf(pid_t pid);
  void RecordUserIntent(pid_t pid, const wire::Request& request);
  [[nodiscard]] bool TargetsRemoteNode(const wire::Request& request) const;
  [[nodiscard]] std::optional<std::string> WhyBalancerMayNot(pid_t pid) const;
  [[nodiscard]] wire::Response AnswerAtHome(pid_t pid,
                                            const wire::Request& request) const;
  void OnAnswer(pid_t pid, const wire::Request& request,
                wire::Response& response);
  void Amend(wire::ProcessStatus& process) const;

  const Clock& clock_;
  std::string node_;
  ControlServer& jobs_;
  std::function<bool()> adopts_;
  SupervisorLauncher launcher_;
  std::map<pid_t, AdoptedTree> adopted_trees_;  // by root pid
  std::map<pid_t, Known> known_;
  // Processes that have a supervisor only to answer a query, which does not
  // adopt them.
  std::set<pid_t> query_only_;
  ActiveProcesses active_;
  balancer::CpuCredit cpu_credit_;
  std::map<pid_t, Nanos> skipped_until_;  // skipped until this time
  bool expects_ = false;
  RoutineTimer timer_;
};

}  // namespace ssi

#endif  // SSI_NODE_ADOPTING_ADOPTIONS_H_
