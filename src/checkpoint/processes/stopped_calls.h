// Keeps a job from noticing that SIGSTOP has ended its system calls early, with
// a short count or with EINTR (signal(7)). Calls with a timeout are left to
// timed_waits.h. Called by StoppedJob.
#ifndef SSI_CHECKPOINT_PROCESSES_STOPPED_CALLS_H_
#define SSI_CHECKPOINT_PROCESSES_STOPPED_CALLS_H_

#include "base/ids.h"

namespace ssi::checkpoint {

// The process must be in a group-stop, to which it returns by itself.
void ContinueStoppedCalls(HostPid process);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_STOPPED_CALLS_H_
