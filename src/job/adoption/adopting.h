// The mains of home supervisors for processes that ssirun did not start. Each
// returns an exit status.
#ifndef SSI_JOB_ADOPTION_ADOPTING_H_
#define SSI_JOB_ADOPTION_ADOPTING_H_

#include <sys/types.h>

#include "job/job_options.h"

namespace ssi {

// For `pid` and all below it; ssid starts it. On its standard error comes why
// it cannot serve; where it can, that is closed.
int SuperviseBeside(JobOptions options, pid_t pid);

// `exec ssirun --adopt PID`, where only ancestors may trace (Yama): this
// process was the shell that has started `pid`. All below it is one job from
// now on; on a terminal, a new shell is its CMD.
int SuperviseFromAbove(JobOptions options, pid_t pid);

}  // namespace ssi

#endif  // SSI_JOB_ADOPTION_ADOPTING_H_
