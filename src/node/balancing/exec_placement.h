// Migrates programs right after exec, so that short-lived programs are also
// spread across the cluster. Polls /proc for new processes of this node's jobs
// while this node is overloaded and another one accepts guests. Driven by
// Balancing.
#ifndef SSI_NODE_BALANCING_EXEC_PLACEMENT_H_
#define SSI_NODE_BALANCING_EXEC_PLACEMENT_H_

#include <cstdint>
#include <functional>
#include <vector>

#include "balancer/policy.h"
#include "base/clock.h"
#include "base/loop.h"
#include "node/balancing/job_trees.h"
#include "proto/control.pb.h"

namespace ssi {

// Polls every 50 ms. After a remote program exits, polls every 2 ms until the
// next program that its parent starts has been seen.
//
// - /proc is scanned (job_trees.h) only if a pid has been allocated since the
//   last scan, and only below processes known to have children. Scanning uses
//   at most a twentieth of a CPU.
// - Across scans, balancer/job_tree.h tracks which processes have children, and
//   balancer/program_stats.h predicts run times from the job's earlier runs.
// - The policy chooses several migrations (balancer/decide_several.h). Recent
//   migrations and exits correct the other nodes' reported loads
//   (balancer/departures.h).
//
// Owner:   Balancing.
// Threads: event loop thread only.
class ExecPlacement {
 public:
  struct Hooks {
    // Returns the current view of the nodes, this one first.
    std::function<std::vector<balancer::NodeView>()> nodes;
    // Returns whether no other home node has work on the node.
    std::function<bool(const balancer::NodeView&)> hosts_only_our_jobs;
    std::function<bool()>
        is_newly_overloaded;  // regardless of the load average
    // Returns the jobs whose processes migrate individually.
    std::function<JobTrees::Jobs()> jobs;
    // Returns a job's registration, or nullptr if it has exited.
    std::function<const wire::RegisterJob*(const std::string& job)> job;
    // Returns whether a process may migrate now.
    std::function<bool(std::int32_t pid)> is_free;
    std::function<void(const balancer::Finding&, const balancer::ProcessView&)>
        found;
    std::function<void(const balancer::Choice&, const balancer::ProcessView&)>
        move;
    balancer::Random random;
    std::vector<std::string> shared;  // directories that all nodes see
  };

  ExecPlacement(Loop& loop, const Clock& clock, Hooks hooks);

  // Call periodically. Starts polling if that is worthwhile.
  void Consider();
  // Called when a remote process has exited.
  void OnRemoteExit();
  [[nodiscard]] JobTrees& trees() { return trees_; }
  [[nodiscard]] const JobTrees& trees() const { return trees_; }

 private:
  [[nodiscard]] bool ShouldScan(
      const std::vector<balancer::NodeView>& nodes) const;
  void Look();
  void ScheduleScan();
  void CorrectLoads(std::vector<balancer::NodeView>& nodes) const;
  // Returns whether any migration was chosen.
  bool Decide(std::vector<balancer::NodeView> nodes);
  [[nodiscard]] balancer::ProcessView View(
      std::int32_t pid, const balancer::JobTree::Member& member,
      const balancer::ProgramStats& programs) const;

  const Clock& clock_;
  Hooks hooks_;
  JobTrees trees_;
  Timer timer_;
  Nanos eager_until_{};
  Nanos not_before_{};  // enforces the CPU budget of the scans
};

}  // namespace ssi

#endif  // SSI_NODE_BALANCING_EXEC_PLACEMENT_H_
