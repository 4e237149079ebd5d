// Handles a nested ssirun, whose command already belongs to the enclosing job.
// Finds that job by walking up the ancestors in /proc, and places the command
// through libssi. Called by ssirun and ssi-job.
#ifndef SSI_JOB_STARTUP_OUTER_JOB_H_
#define SSI_JOB_STARTUP_OUTER_JOB_H_

#include <string>

namespace ssi {

// Returns whether a home supervisor is an ancestor of this process.
bool IsBelowSupervisor();

// Returns whether this process is in a job of the cluster that it would use.
bool IsInJob();

// Implements --on: executes `command`, starting on `node`. Returns on failure;
// the caller then starts a separate job, which reports the error.
void ExecuteOn(const std::string& node, char* const* command);

}  // namespace ssi

#endif  // SSI_JOB_STARTUP_OUTER_JOB_H_
