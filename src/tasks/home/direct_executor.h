// Runs the lines of a batch as direct tasks: each starts natively on another
// node, and has no process at home. A task runs at least once, and its result
// is reported once.
#ifndef SSI_TASKS_HOME_DIRECT_EXECUTOR_H_
#define SSI_TASKS_HOME_DIRECT_EXECUTOR_H_

#include "tasks/batch/executor.h"
#include "tasks/home/options.h"

namespace ssi::tasks {

batch::ExecutorFactory DirectExecutorFor(Options options);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_DIRECT_EXECUTOR_H_
