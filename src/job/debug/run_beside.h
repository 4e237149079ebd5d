// Runs a command, such as a debugger, beside a process of a job or task: in its
// namespaces (setns(2)) and working directory. Used by `ssictl debug` and
// `ssictl exec`, and by the task host on their behalf.
#ifndef SSI_JOB_DEBUG_RUN_BESIDE_H_
#define SSI_JOB_DEBUG_RUN_BESIDE_H_

#include <sys/types.h>

#include <csignal>
#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"

namespace ssi {

// Returns the one of `processes` that has used most CPU time, or 0.
pid_t BusiestOf(const std::vector<pid_t>& processes);

// Adds `-p pid` to a known debugger's command, unless it names a process. Pure.
std::vector<std::string> WithProcessToAttach(std::vector<std::string> command,
                                             pid_t pid);

enum class Beside : std::uint8_t {
  kCommand,
  kDebugger,  // for which ssi's tracer makes way
};

// Passes the `blocked` signals on to `child`, and returns its exit status as a
// shell would.
int AwaitDebugger(pid_t child, const sigset_t& blocked);

// Waits for the command, and returns its exit status as a shell would. The
// caller must have one thread, and stays in those namespaces.
Result<int> RunBeside(HostPid process, std::vector<std::string> command,
                      Beside kind);

}  // namespace ssi

#endif  // SSI_JOB_DEBUG_RUN_BESIDE_H_
