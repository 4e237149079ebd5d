// The process table of a job: enumerates its processes through /proc, owns the
// deputies of those that were asked to migrate, and produces their status and
// statistics. Used by HomeSupervisor, JobRequests and NamespacedJob.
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
#include "job/eviction.h"
#include "job/job.h"

namespace ssi {

// Owner:   HomeSupervisor.
// Threads: event loop thread only, which is the tracer.
class JobMembers {
 public:
  using Deputies = std::map<pid_t, std::unique_ptr<Deputy>>;
  // `hooks_of` supplies the supervisor's callbacks for each new deputy.
  JobMembers(const Job& job, std::function<Deputy::Hooks(pid_t)> hooks_of)
      : job_(job), hooks_of_(std::move(hooks_of)) {}

  [[nodiscard]] std::vector<pid_t> All() const;
  [[nodiscard]] bool Has(pid_t pid) const;
  [[nodiscard]] const Deputies& deputies() const { return deputies_; }
  [[nodiscard]] const Deputy* Find(pid_t pid) const;
  Deputy& DeputyOf(pid_t pid);
  [[nodiscard]] bool IsSettledAtHome(const Deputy& deputy) const;

  // Marks the process as placed by the user, so that the balancer leaves it
  // alone. Returns false if it was already marked.
  bool Steer(pid_t pid) { return steered_.insert(pid).second; }
  void Unsteer(pid_t pid) { steered_.erase(pid); }
  [[nodiscard]] bool IsSteered(pid_t pid) const {
    return steered_.contains(pid);
  }

  // ---- migration ----
  struct Asked {
    std::uint64_t memory = 0;               // at the last migration attempt
    std::optional<wire::ProcessLoad> load;  // as reported by the daemon
  };
  Asked& AskedOf(pid_t pid) { return asked_[pid]; }
  // Adds the process's load to the request that the target node receives.
  void DescribeTo(wire::Enter& enter);

  // ---- for Placer ----
  struct Observer {
    std::function<void(const Deputy&)> retired;
    std::function<void(pid_t, wire::ProcessStatus&)> describe;
    std::function<unsigned()> count_waiting;
  };
  void set_observer(Observer observer) { observer_ = std::move(observer); }
  [[nodiscard]] unsigned CountWaiting() const {
    return observer_.count_waiting();
  }

  // ---- exits ----
  // Call just before reaping `pid`.
  void OnEnded(pid_t pid);
  void RetireEnded();

  // ---- status and statistics ----
  [[nodiscard]] wire::ProcessStatus StatusOf(pid_t pid) const;
  void Describe(pid_t pid, wire::ProcessStats& stats) const;
  [[nodiscard]] bool WantsStats() const {
    return job_.options.stats_fd >= 0 || !job_.options.away_from.empty();
  }
  // Records the statistics of a CMD that never migrated.
  void DescribeMain();
  void DescribeAll(wire::JobStats& stats);

 private:
  // What /proc has shown of a stand-in since its last migration.
  struct StandInFacts {
    std::uint64_t hops = 0;
    bool is_childless = false;
    std::optional<wire::ProcessStatus> status{};
    Nanos cpu{};  // when `status` was read
  };

  // Returns null unless the process is away.
  [[nodiscard]] StandInFacts* FactsOf(pid_t pid) const;
  [[nodiscard]] wire::ProcessStatus LocalStatusOf(pid_t pid) const;
  [[nodiscard]] bool IsAdoptedRoot(pid_t pid) const;
  void OfferSentSignal(HostPid sender, Task receiver);
  [[nodiscard]] std::vector<pid_t> AdoptedMembers() const;
  // Returns false, without calling `then`, if the process is already at home.
  bool BringHome(pid_t pid, std::function<void()> then, int tries = 0);
  void Evict(pid_t pid, std::function<void()> send_home);
  void OnEndedAtHome(pid_t pid);
  void Retire(pid_t pid);
  void ReportExit(const Deputy& deputy);
  CpuTime UsedAtHome(pid_t pid);
  void DescribeMember(const Deputy& deputy, wire::ProcessStats& stats);

  const Job& job_;
  std::function<Deputy::Hooks(pid_t)> hooks_of_;
  std::map<pid_t, std::unique_ptr<HomeUsage>> home_usage_;  // for --stats
  Observer observer_;
  std::set<pid_t> steered_;
  std::map<pid_t, Asked> asked_;
  std::map<pid_t, Eviction> evictions_;
  mutable std::map<pid_t, StandInFacts> stand_ins_;
  std::vector<wire::ProcessStats> ended_;  // only if WantsStats()
  Deputies deputies_;
  std::vector<std::unique_ptr<Deputy>> retired_;
};

}  // namespace ssi

#endif  // SSI_JOB_JOB_MEMBERS_H_
