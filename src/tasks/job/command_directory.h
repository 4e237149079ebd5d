// Installs the commands of tasks/commands in a node's runtime directory, as
// links to its ssid. A task with checkpoints has the current node's directory
// mounted at one path, which therefore outlasts workers and upgrades.
#ifndef SSI_TASKS_JOB_COMMAND_DIRECTORY_H_
#define SSI_TASKS_JOB_COMMAND_DIRECTORY_H_

#include <map>
#include <string>

#include "base/environment.h"
#include "base/result.h"

namespace ssi::tasks {

inline constexpr const char* kCommandDirectory =
    "/bin";  // below the runtime directory
// The first argument of a command that is run as a script's interpreter.
inline constexpr const char* kInterpreterOption = "--ssi-interpreter";

// Several task hosts may do this at once.
Status InstallCommands(const std::string& runtime, const Environment& node);

// Makes the container commands of a task with checkpoints lead to ssid.
// `may_reset_path`: its script may load a module for them.
Status InterceptContainers(const std::string& runtime, bool may_reset_path,
                           Environment& environment);
// Undoes that.
Environment WithRealContainers(Environment environment);

// For TaskRelay::Spec: each real `command` in the search path, with `script`.
std::map<std::string, std::string> ReplacementsOf(
    const std::string& command, const std::string& script,
    const std::string& search_path);
std::map<std::string, std::string> SrunReplacements(
    const std::string& runtime, const std::string& search_path);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_JOB_COMMAND_DIRECTORY_H_
