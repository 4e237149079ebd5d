#ifndef SSI_RELAY_RUN_IN_SPACE_H_
#define SSI_RELAY_RUN_IN_SPACE_H_

#include <signal.h>

#include "base/unique_fd.h"
#include "job/job_options.h"

namespace ssi {

// In the place of RunHomeSupervisor, for a job that is to be saved: makes a
// space for it, has its home supervisor run there, and is its relay until it
// has ended. `front`: the socket to the front; `mask`: the signal mask of
// ssirun's caller.
//
// The job's TMPDIR is a folder of its own, which is removed at its end.
int RunInSpace(JobOptions options, UniqueFd front, const sigset_t& mask);

}  // namespace ssi

#endif  // SSI_RELAY_RUN_IN_SPACE_H_
