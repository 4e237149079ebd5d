// scancel(1) and qdel(1) for a task's own job. They signal its processes, which
// they know by their environment.
#ifndef SSI_TASKS_COMMANDS_CANCEL_H_
#define SSI_TASKS_COMMANDS_CANCEL_H_

#include "tasks/commands/own_job.h"

namespace ssi::tasks {

Result<int> RunCancel(const OwnJob& job, const std::string& name,
                      Words arguments);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_COMMANDS_CANCEL_H_
