// The relay process of a direct task that has a checkpoint directory. It
// carries out the plan of PlanRestart, and forks an init that restores the
// processes. It forks one that starts the command if the task has only
// checkpoint zero, or if it can never resume and may start over.
#ifndef SSI_TASKS_RELAY_TASK_RESUME_H_
#define SSI_TASKS_RELAY_TASK_RESUME_H_

#include "tasks/relay/task_init.h"

namespace ssi {

// The value of kRestored for a task that has given up its checkpoints.
inline constexpr int kStartsOver = 1;

// Main function of that process, which exits after the init. Either way the
// task runs only after TaskRelay has answered kRestored with kGo. Before a
// restore it sends kSettled, with the features that this CPU lacks. The value
// of kUnfit is a RestartVerdict.
int ResumeTask(const TaskPlan& plan);

}  // namespace ssi

#endif  // SSI_TASKS_RELAY_TASK_RESUME_H_
