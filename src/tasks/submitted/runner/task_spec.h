// Describes a job's script for the relay that runs it: its command, variables,
// logs and private directories.
#ifndef SSI_TASKS_SUBMITTED_RUNNER_TASK_SPEC_H_
#define SSI_TASKS_SUBMITTED_RUNNER_TASK_SPEC_H_

#include <string>

#include "tasks/relay/task_relay.h"
#include "tasks/submitted/runner/own_element.h"

namespace ssi::queue {

// Call in the job's directory, once it has a JobServer. Also installs the
// commands that stand in for Slurm's. `script` is the path of a copy that every
// node sees, and `total` is 0 for no limit.
Result<TaskRelay::Spec> PrepareTask(OwnElement& own, const std::string& script,
                                    Nanos total);

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_RUNNER_TASK_SPEC_H_
