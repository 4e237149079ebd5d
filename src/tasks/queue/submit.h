// The command ssibatch.
#ifndef SSI_TASKS_QUEUE_SUBMIT_H_
#define SSI_TASKS_QUEUE_SUBMIT_H_

#include "slurm/sbatch_options.h"

namespace ssi::queue {

// Returns the exit status.
Result<int> Submit(const slurm::Options& command_line);

}  // namespace ssi::queue

#endif  // SSI_TASKS_QUEUE_SUBMIT_H_
