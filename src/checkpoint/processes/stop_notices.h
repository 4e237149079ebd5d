// Hides a checkpoint's SIGSTOP from parents in the job by replacing their
// pending CLD_STOPPED notifications. Called by TakeCheckpoint and StoppedJob.
#ifndef SSI_CHECKPOINT_PROCESSES_STOP_NOTICES_H_
#define SSI_CHECKPOINT_PROCESSES_STOP_NOTICES_H_

#include <span>

#include "base/ids.h"

namespace ssi::checkpoint {

// Some programs react to a stopped child: script(1) stops itself. The pending
// SIGCHLD is replaced by a neutral one rather than dropped, because the later
// exit of another child may have been merged into it. All `processes` must be
// stopped.
void ReplaceStopNotices(std::span<const HostPid> processes);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_STOP_NOTICES_H_
