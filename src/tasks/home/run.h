// Creates, takes over and removes the run directory of a batch.
#ifndef SSI_TASKS_HOME_RUN_H_
#define SSI_TASKS_HOME_RUN_H_

#include "tasks/batch/executor.h"
#include "tasks/home/options.h"
#include "tasks/home/sharing.h"
#include "tasks/home/task_table.h"
#include "tasks/home/worker_set.h"
#include "tasks/run_directory.h"

namespace ssi::tasks {

// Whether the batch's journal names a run directory that still exists.
bool HasEarlierRun(const batch::Executor::Client& client);

// An earlier run with saved tasks turns checkpoints on in `options`.
Result<RunDirectory> OpenRun(batch::Executor::Client& client, Options& options,
                             const CallerPaths& caller);

// Keeps the directory if a later --resume needs it.
void CloseRun(batch::Executor::Client& client, const RunDirectory& run,
              const Options& options, bool may_be_running,
              std::size_t requeued);

// Removes the directories of old hosts that --resume would not need.
void PruneRun(batch::Executor::Client& client, const RunDirectory& run,
              const TaskTable& tasks, WorkerSet& workers);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_RUN_H_
