// Keeps a job's total time in step with its time limit in Slurm, which its
// owner or an administrator may change with `scontrol update`. Pure.
#ifndef SSI_TASKS_SUBMITTED_RUNNER_TIME_LIMITS_H_
#define SSI_TASKS_SUBMITTED_RUNNER_TIME_LIMITS_H_

#include <string>

#include "slurm/jobs/job_view.h"
#include "tasks/submitted/queue.pb.h"

namespace ssi::queue {

struct LimitFacts {
  std::string slurm_job;
  slurm::JobView shown;  // while this allocation lasts
  unsigned used = 0;     // seconds, before this allocation
};

// What `ssictl update` has changed overrides earlier changes in Slurm.
void FollowUpdate(const Job& job, TimeLimits& limits);

// A new limit lengthens the total as far as it reaches. It shortens the total
// only of a job that has asked for one allocation.
void FollowTimeLimit(const Job& job, const LimitFacts& facts,
                     TimeLimits& limits);

// Returns how long before the end of an allocation of this `length` a job
// leaves it at the latest. If its node fails earlier, Slurm notices that in
// time to requeue it. Zero if that would cost too much of the allocation.
Nanos TimeToMissNode(Nanos length, Nanos node_timeout);

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_RUNNER_TIME_LIMITS_H_
