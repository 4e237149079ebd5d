// Main function of the full home supervisor: becomes a child subreaper, starts
// or restores CMD, and runs the event loop. Called by ssi-job, and by the relay
// and the job host for a job in its own namespaces.
#ifndef SSI_JOB_STARTUP_RUN_SUPERVISOR_H_
#define SSI_JOB_STARTUP_RUN_SUPERVISOR_H_

#include <signal.h>

#include "base/unique_fd.h"
#include "job/job_options.h"

namespace ssi {

// `front` is the socket to the front end, `mask` the signal mask of ssirun's
// caller.
int RunHomeSupervisor(JobOptions options, UniqueFd front, const sigset_t& mask);

}  // namespace ssi

#endif  // SSI_JOB_STARTUP_RUN_SUPERVISOR_H_
