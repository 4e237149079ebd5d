// Reads those of sbatch's options that ssi must know. Pure.
#ifndef SSI_TASKS_SUBMITTED_JOB_SPEC_H_
#define SSI_TASKS_SUBMITTED_JOB_SPEC_H_

#include "slurm/sbatch_options.h"
#include "tasks/submitted/queue.pb.h"

namespace ssi::queue {

using slurm::Words;

// Sets the fields that follow from the options alone. Slurm judges the others.
Result<Job> JobOf(const slurm::Options& options);
// Makes a throttle of --ssi-max.
void LimitRunningElements(Job& job);

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_JOB_SPEC_H_
