#ifndef SSI_JOB_JOB_MEMBERS_H_
#define SSI_JOB_JOB_MEMBERS_H_

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "deputy/deputy.h"
#include "deputy/usage.h"
#include "job/job.h"

namespace ssi {

// The processes of a job: which they are, the deputies of those that have been
// asked to move, and what is said of them.
//
// Owner:   the home supervisor.
// Threads: the loop's, which is the tracer.
class JobMembers {
 public:
  using Deputies = std::map<pid_t, std::unique_ptr<Deputy>>;
  // `hooks_of`: what the supervisor wants to hear of a process.
  JobMembers(const Job& job, std::function<Deputy::Hooks(pid_t)> hooks_of)
      : job_(job), hooks_of_(std::move(hooks_of)) {}

  [[nodiscard]] std::vector<pid_t> All() const;
  [[nodiscard]] bool Has(pid_t pid) const;
  [[nodiscard]] const Deputies& deputies() const { return deputies_; }
  [[nodiscard]] const Deputy* Find(pid_t pid) const;
  Deputy& DeputyOf(pid_t pid);
  [[nodiscard]] bool IsHomeToStay(const Deputy& deputy) const;

  // It stays where a person has put it. False: it did before.
  bool Steer(pid_t pid) { return steered_.insert(pid).second; }
  void SetFree(pid_t pid) { steered_.erase(pid); }
  [[nodiscard]] bool IsSteered(pid_t pid) const {
    return steered_.contains(pid);
  }

  // ---- moves ----
  struct Asked {
    std::uint64_t memory = 0;               // when it was last to be moved
    std::optional<wire::ProcessLoad> load;  // as the daemon has said
  };
  Asked& AskedOf(pid_t pid) { return asked_[pid]; }
  // What the node that a process goes to is told of it.
  void DescribeTo(wire::Enter& enter);

  // ---- ends ----
  // It is about to be reaped.
  void OnEnded(pid_t pid);
  void RetireEnded();

  // ---- what is said of them ----
  [[nodiscard]] wire::ProcessStatus StatusOf(pid_t pid) const;
  void Describe(pid_t pid, wire::ProcessStats& stats) const;
  [[nodiscard]] bool WantsStats() const {
    return job_.options.stats_fd >= 0 || !job_.options.away_from.empty();
  }
  // Of a CMD that never moved.
  void DescribeMain();
  void DescribeAll(wire::JobStats& stats);

 private:
  void OfferSentSignal(HostPid sender, Task receiver);
  [[nodiscard]] std::vector<pid_t> AdoptedMembers() const;
  // False, and `then` does not come, where it is at home.
  bool BringHome(pid_t pid, std::function<void()> then, int tries = 0);
  void OnEndedAtHome(pid_t pid);
  void Retire(pid_t pid);
  void TellEnd(const Deputy& deputy);
  CpuTime UsedAtHome(pid_t pid);
  void DescribeMember(const Deputy& deputy, wire::ProcessStats& stats);

  const Job& job_;
  std::function<Deputy::Hooks(pid_t)> hooks_of_;
  std::map<pid_t, std::unique_ptr<HomeUsage>> home_usage_;  // for --stats
  std::set<pid_t> steered_;
  std::map<pid_t, Asked> asked_;
  std::vector<wire::ProcessStats> ended_;  // that were moved; WantsStats
  Deputies deputies_;
  std::vector<std::unique_ptr<Deputy>> retired_;
};

}  // namespace ssi

#endif  // SSI_JOB_JOB_MEMBERS_H_
