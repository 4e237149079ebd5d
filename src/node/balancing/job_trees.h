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

// Looks at the processes of this node's jobs in /proc, apart from their home
// supervisors, which have to trace meanwhile: often, and so at little of each.
//
// Owner:   the daemon.
// Threads: the loop's.
class JobTrees {
 public:
  // Where a job begins: at its home supervisor, or at one of its own processes
  // that was adopted.
  struct Head {
    pid_t pid = 0;
    bool adopted = false;
  };
  using Jobs = std::map<std::string, Head>;  // by their ids

  explicit JobTrees(const Clock& clock) : clock_(clock) {}

  // False where nothing has begun since the last look, which was not long ago:
  // then nothing is looked at.
  bool Look(const Jobs& jobs);

  // Of the job that has this process; nullptr: none has it, as far as is known.
  [[nodiscard]] const balancer::JobTree* Find(std::int32_t pid) const;
  [[nodiscard]] balancer::JobTree* Find(std::int32_t pid) {
    return const_cast<balancer::JobTree*>(std::as_const(*this).Find(pid));
  }
  [[nodiscard]] const std::map<std::string, balancer::JobTree>& trees() const {
    return trees_;
  }
  // Threads of all jobs for CPUs on each node; home's name is empty.
  [[nodiscard]] std::map<std::string, double> Work() const;

 private:
  [[nodiscard]] std::vector<balancer::Sighting> See(
      const Head& head, const Jobs& jobs, const balancer::JobTree& tree,
      bool closely) const;

  const Clock& clock_;
  std::map<std::string, balancer::JobTree> trees_;
  std::uint64_t last_pid_ = 0;
  Nanos closely_{};  // when it looked at all that closely, last
};

}  // namespace ssi

#endif  // SSI_NODE_BALANCING_JOB_TREES_H_
