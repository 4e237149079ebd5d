// Main function of the relay process. bin/ssi-job.cc calls it instead of
// RunHomeSupervisor for a job that needs its own namespaces, because it is
// checkpointed or migrates as a whole.
#ifndef SSI_JOB_RELAY_RUN_RELAY_H_
#define SSI_JOB_RELAY_RUN_RELAY_H_

#include <signal.h>

#include "base/unique_fd.h"
#include "job/job_options.h"

namespace ssi {

// Creates the namespaces, runs the home supervisor in them, and relays until
// the job exits. `front` is the socket to the front end; `mask` is the signal
// mask of ssirun's caller.
//
// The job gets a private TMPDIR, which is removed when it exits.
int RunRelay(JobOptions options, UniqueFd front, const sigset_t& mask);

}  // namespace ssi

#endif  // SSI_JOB_RELAY_RUN_RELAY_H_
