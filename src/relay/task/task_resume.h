// The relay process of a direct task that has a checkpoint directory. It
// chooses a checkpoint, and forks an init that restores the files and
// processes. If that is impossible for good, it forks another that starts
// afresh.
#ifndef SSI_RELAY_TASK_TASK_RESUME_H_
#define SSI_RELAY_TASK_TASK_RESUME_H_

#include "relay/task/task_init.h"

namespace ssi {

// Main function of that process, which exits after the init. Either way the
// task runs only after TaskRelay has answered kRestored with kGo.
int ResumeTask(const TaskPlan& plan);

}  // namespace ssi

#endif  // SSI_RELAY_TASK_TASK_RESUME_H_
