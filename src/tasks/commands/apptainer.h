// `apptainer` and `singularity` within a task with checkpoints. They run `exec`
// and `run` in a way that can be saved (tasks/containers), and leave all else
// to the real command.
#ifndef SSI_TASKS_COMMANDS_APPTAINER_H_
#define SSI_TASKS_COMMANDS_APPTAINER_H_

#include "tasks/commands/own_job.h"

namespace ssi::tasks {

struct ContainerCall {
  Words options;  // all words before the image, with `exec` in place of `run`
  std::string image;
  Words command;
  bool is_run = false;
};

// Fails with kUnsupported for a container that only the real command can run,
// and with kInvalid if the words start none. Pure.
Result<ContainerCall> ParseContainerCall(const Words& arguments,
                                         const Environment& environment);

// Returns only on an error.
Result<int> RunApptainer(const std::string& name, Words arguments,
                         Environment environment);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_COMMANDS_APPTAINER_H_
