// Main functions of the home supervisor for adopted processes, which ssirun did
// not start. Called by ssi-job; each returns an exit status.
#ifndef SSI_JOB_ADOPTION_ADOPTING_H_
#define SSI_JOB_ADOPTION_ADOPTING_H_

#include <sys/types.h>

#include "job/job_options.h"

namespace ssi {

// Supervises `pid` and its descendants without being their ancestor. Started by
// ssid. Startup errors go to stderr; on success that stream is closed.
int SuperviseAsNonAncestor(JobOptions options, pid_t pid);

// Implements `exec ssirun --adopt PID`, for systems where only ancestors may
// trace (Yama). This process was the shell that started `pid`, and all its
// descendants become one job. On a terminal, a new shell is the job's CMD.
int SuperviseAsAncestor(JobOptions options, pid_t pid);

}  // namespace ssi

#endif  // SSI_JOB_ADOPTION_ADOPTING_H_
