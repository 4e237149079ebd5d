// srun(1) within a task. Its steps are children of the task, so that they are
// saved and moved with it.
#ifndef SSI_TASKS_COMMANDS_SRUN_H_
#define SSI_TASKS_COMMANDS_SRUN_H_

#include "tasks/commands/own_job.h"

namespace ssi::tasks {

Result<int> RunSrun(const OwnJob& job, Words arguments);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_COMMANDS_SRUN_H_
