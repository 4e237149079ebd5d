// The part of PlanRestart for the files of a direct task. Its private files are
// not planned: they are restored in its new namespaces, where nothing can have
// changed them.
#ifndef SSI_CHECKPOINT_RESTART_TASK_PLAN_H_
#define SSI_CHECKPOINT_RESTART_TASK_PLAN_H_

#include "checkpoint/restart/plan_restart.h"

namespace ssi {

// Returns the manifest without the task's private files.
checkpoint::Manifest SharedPartOf(checkpoint::Manifest manifest);

Planned<void> PlanTaskFiles(const RestartRequest& request, RestartPlan& plan);

}  // namespace ssi

#endif  // SSI_CHECKPOINT_RESTART_TASK_PLAN_H_
