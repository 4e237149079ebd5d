// Describes a batch and its lines for the task hosts.
#ifndef SSI_TASKS_HOME_BATCH_SETUP_H_
#define SSI_TASKS_HOME_BATCH_SETUP_H_

#include <string>

#include "tasks/batch/executor.h"
#include "tasks/home/options.h"
#include "tasks/home/sharing.h"
#include "tasks/run_directory.h"
#include "tasks/tasks.pb.h"

namespace ssi::tasks {

// Takes the environment, umask and output streams from this process.
BatchSetup DescribeBatch(const Options& options, const CallerPaths& caller,
                         const RunDirectory& run);

SaveSettings SaveSettingsOf(const CheckpointOptions& options);

// Returns the shell's argument. A long line is stored in the run directory.
Result<std::string> ScriptOf(const batch::Task& task, const RunDirectory& run);

// `end` must end the attempt.
batch::TaskResult ResultOf(const TaskEvent& end, const std::string& node,
                           const RunDirectory& run);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_BATCH_SETUP_H_
