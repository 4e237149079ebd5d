// The variables of a script that ssi saves: Slurm's own, except for those that
// would go stale when it resumes. Pure.
#ifndef SSI_TASKS_QUEUE_RUNNER_JOB_VARIABLES_H_
#define SSI_TASKS_QUEUE_RUNNER_JOB_VARIABLES_H_

#include "base/environment.h"

namespace ssi::queue {

// Returns the changes to what a direct task sees by default, as in
// StartTask.variables. `real` is what Slurm has given to the runner.
Environment VariablesOfScript(const Environment& real, unsigned own_requeues);

}  // namespace ssi::queue

#endif  // SSI_TASKS_QUEUE_RUNNER_JOB_VARIABLES_H_
