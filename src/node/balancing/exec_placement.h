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

// While the CPUs of this node are wanted by more than they have, and another
// one takes work: looks many times a second for what its jobs have started, and
// has that begin where there is room. So programs that end soon are spread,
// too.
//
// Every 50 ms; and when a program has ended elsewhere every 2 ms, until the one
// that its parent starts next has been seen:
//
// - In /proc (job_trees.h), only if a number was given to a new process since,
//   and only at the children of those that start some. It may take a twentieth
//   of a CPU.
// - From look to look balancer/job_tree.h knows who starts others, and
//   balancer/program_book.h what the job's programs have used: so long the next
//   ones will run.
// - The policy names several moves (balancer/several.h). What was sent, and
//   what of it has ended, corrects the loads that are known of other nodes
//   (balancer/departures.h).
//
// Owner:   who balances.
// Threads: the loop's.
class ExecPlacement {
 public:
  struct Hooks {
    // As they are known now, this one first.
    std::function<std::vector<balancer::NodeView>()> nodes;
    // No other home has work there.
    std::function<bool(const balancer::NodeView&)> is_ours_alone;
    std::function<bool()> is_newly_crowded;  // whatever its load says
    // Those whose processes move one by one.
    std::function<JobTrees::Jobs()> jobs;
    // What a job said of itself; nullptr: it has ended.
    std::function<const wire::RegisterJob*(const std::string& job)> job;
    // Whether a process may be moved just now.
    std::function<bool(std::int32_t pid)> is_free;
    std::function<void(const balancer::Finding&, const balancer::ProcessView&)>
        found;
    std::function<void(const balancer::Choice&, const balancer::ProcessView&)>
        move;
    balancer::Random random;
    std::vector<std::string> shared;  // folders that all nodes see
  };

  ExecPlacement(Loop& loop, const Clock& clock, Hooks hooks);

  // To be called now and then: whether it is to look, from now on by itself.
  void Consider();
  // One that was away has ended.
  void OnRoom();
  [[nodiscard]] JobTrees& trees() { return trees_; }
  [[nodiscard]] const JobTrees& trees() const { return trees_; }

 private:
  [[nodiscard]] bool IsWorthLooking(
      const std::vector<balancer::NodeView>& nodes) const;
  void Look();
  void LookAgain();
  void CorrectLoads(std::vector<balancer::NodeView>& nodes) const;
  // Whether any is moved.
  bool Decide(std::vector<balancer::NodeView> nodes);
  [[nodiscard]] balancer::ProcessView View(
      std::int32_t pid, const balancer::JobTree::Member& member,
      const balancer::ProgramBook& programs) const;

  const Clock& clock_;
  Hooks hooks_;
  JobTrees trees_;
  Timer timer_;
  Nanos eager_until_{};
  Nanos not_before_{};  // by what the last looks have cost
};

}  // namespace ssi

#endif  // SSI_NODE_BALANCING_EXEC_PLACEMENT_H_
