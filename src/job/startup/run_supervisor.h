#ifndef SSI_JOB_STARTUP_RUN_SUPERVISOR_H_
#define SSI_JOB_STARTUP_RUN_SUPERVISOR_H_

#include <signal.h>

#include "base/unique_fd.h"
#include "job/job_options.h"

namespace ssi {

// main of the home supervisor. `front`: the socket to the front; `mask`: the
// signal mask of ssirun's caller.
int RunHomeSupervisor(JobOptions options, UniqueFd front, const sigset_t& mask);

}  // namespace ssi

#endif  // SSI_JOB_STARTUP_RUN_SUPERVISOR_H_
