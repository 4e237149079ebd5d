// ssirun inside a job: what it starts is of that job already.
#ifndef SSI_JOB_STARTUP_OUTER_JOB_H_
#define SSI_JOB_STARTUP_OUTER_JOB_H_

#include <string>

namespace ssi {

// Whether a home supervisor has started this process, or its parent, and so on.
bool IsBelowSupervisor();

// Whether this process is of a job of the cluster that it would ask.
bool IsInJob();

// `--on`: becomes the command, which begins on `node`. Returns where that
// fails: then a job of its own says why.
void ExecuteOn(const std::string& node, char* const* command);

}  // namespace ssi

#endif  // SSI_JOB_STARTUP_OUTER_JOB_H_
