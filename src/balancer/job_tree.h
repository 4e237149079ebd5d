// Tracks the process tree of one job across samples, and records how its
// programs behave (program_stats.h). The daemon's JobTrees feeds it from /proc
// so that short-lived programs can be placed right after exec.
#ifndef SSI_BALANCER_JOB_TREE_H_
#define SSI_BALANCER_JOB_TREE_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "balancer/program_stats.h"
#include "base/clock.h"

namespace ssi::balancer {

// One sample of a job's process, taken at home.
struct ProcessSample {
  std::int32_t pid = 0;
  std::int32_t parent = 0;
  // Changes with each exec; 0 if currently unreadable.
  std::uint64_t exec = 0;
  // The program it executed. Empty before the first exec: the process is either
  // about to exec or remains a copy of its parent.
  std::string program{};
  Nanos used{};  // CPU time
  // CPU time plus run queue time, excluding a wait still in progress.
  Nanos busy{};
  bool runs = false;  // running or runnable
  Nanos age{};
};

// Processes at home are sampled; the caller reports on the remote ones.
//
// Owner:   JobTrees.
// Threads: none of its own; a plain value.
class JobTree {
 public:
  struct Member {
    std::int32_t parent = 0;
    std::uint64_t exec = 0;
    std::string program{};
    Nanos before{};  // CPU time before the last exec
    Nanos used{};    // total CPU time
    Nanos busy{};
    Nanos at{};       // time of the sample
    double cpu = 0;   // fraction of a CPU, at home
    double work = 0;  // runnable threads
    bool has_children = false;
    std::string where{};  // empty: at home
    bool was_away = false;
    bool ended = false;  // exited remotely, not yet reaped
    Nanos gone{};        // when it vanished from the samples
    [[nodiscard]] Nanos Used() const { return used - before; }
  };

  // Takes a sample of all existing processes, parents before children.
  void Look(const std::vector<ProcessSample>& seen, Nanos now);
  // Records that the process is on `node` (empty: at home) with load `work`.
  void Place(std::int32_t pid, const std::string& node, double work);
  // Records the exit of a process that has run remotely.
  void OnEnded(std::int32_t pid, ProgramStats::Run run);
  void OnAttempt(std::int32_t pid, bool left);

  // Returns nullptr if the process is not in this job.
  [[nodiscard]] const Member* Find(std::int32_t pid) const;
  // Returns whether the process has children, or its program usually does.
  [[nodiscard]] bool HasChildren(const Member& member) const;
  // Returns the candidates for placement: childless processes that have
  // executed a program, have a parent in the job, and have never migrated.
  [[nodiscard]] std::vector<std::int32_t> PlacementCandidates() const;
  // Returns whether any process has yet to call exec.
  [[nodiscard]] bool has_pending_exec() const { return has_pending_exec_; }
  // Returns the runnable threads per node. The home node's name is empty.
  [[nodiscard]] std::map<std::string, double> Work() const;
  [[nodiscard]] const ProgramStats& programs() const { return programs_; }

 private:
  void Update(const ProcessSample& seen, Nanos now);
  // Handles a process that has vanished from the samples. Returns true if no
  // further report about it is expected.
  bool End(Member& member, Nanos now);

  ProgramStats programs_;
  std::map<std::int32_t, Member> members_;
  bool has_pending_exec_ = false;
};

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_JOB_TREE_H_
