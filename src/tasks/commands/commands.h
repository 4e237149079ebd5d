// The commands of Slurm and PBS as a task on a worker has them. They answer for
// the task's own job, and pass all else on. ssid acts as one of them if it is
// called by that name (tasks/job/command_directory.h).
#ifndef SSI_TASKS_COMMANDS_COMMANDS_H_
#define SSI_TASKS_COMMANDS_COMMANDS_H_

#include <optional>
#include <string>
#include <vector>

namespace ssi::tasks {

// Returns the exit status, or nullopt if `argv` names no such command.
std::optional<int> RunTaskCommand(std::vector<std::string> argv);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_COMMANDS_COMMANDS_H_
