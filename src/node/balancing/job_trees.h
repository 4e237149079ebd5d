// Scans /proc for the processes of this node's jobs and maintains a
// balancer::JobTree per job. ExecPlacement calls it many times a second.
#ifndef SSI_NODE_BALANCING_JOB_TREES_H_
#define SSI_NODE_BALANCING_JOB_TREES_H_

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "balancer/job_tree.h"
#include "base/clock.h"

namespace ssi {

// Does not involve the home supervisors, which are busy tracing. Scans are
// frequent, so they read little per process.
//
// Owner:   ExecPlacement.
// Threads: event loop thread only.
class JobTrees {
 public:
  // The root of a job: its home supervisor, or the adopted process.
  struct Head {
    pid_t pid = 0;
    bool adopted = false;
  };
  using Jobs = std::map<std::string, Head>;  // by job id

  explicit JobTrees(const Clock& clock) : clock_(clock) {}

  // Scans the jobs. Returns false without scanning if the last scan is recent
  // and no process has started since.
  bool Look(const Jobs& jobs);

  // Returns the tree that contains `pid`, or nullptr if none is known to.
  [[nodiscard]] const balancer::JobTree* Find(std::int32_t pid) const;
  [[nodiscard]] balancer::JobTree* Find(std::int32_t pid) {
    return const_cast<balancer::JobTree*>(std::as_const(*this).Find(pid));
  }
  [[nodiscard]] const std::map<std::string, balancer::JobTree>& trees() const {
    return trees_;
  }
  // Returns the runnable threads of all jobs per node. The home node's name is
  // empty.
  [[nodiscard]] std::map<std::string, double> Work() const;

 private:
  [[nodiscard]] std::vector<balancer::ProcessSample> SampleJob(
      const Head& head, const Jobs& jobs, const balancer::JobTree& tree,
      bool closely) const;

  const Clock& clock_;
  std::map<std::string, balancer::JobTree> trees_;
  std::uint64_t last_pid_ = 0;
  Nanos last_full_scan_{};  // time of the last full scan
};

}  // namespace ssi

#endif  // SSI_NODE_BALANCING_JOB_TREES_H_
