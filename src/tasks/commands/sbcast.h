// A task's sbcast(1). A task has one node, so this is a copy. Slurm's would
// write outside of the task's private directories.
#ifndef SSI_TASKS_COMMANDS_SBCAST_H_
#define SSI_TASKS_COMMANDS_SBCAST_H_

#include "tasks/commands/own_job.h"

namespace ssi::tasks {

Result<int> RunSbcast(const OwnJob& job, const Words& arguments);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_COMMANDS_SBCAST_H_
