// Preserves across a checkpoint the timeouts of blocked system calls, and the
// state of processes that were already stopped. Called by the home supervisor
// before it stops the job, and by TakeCheckpoint and RestoreJob.
//
// Only the kernel's restart block has the remaining time, and CRIU makes the
// call fail with EINTR instead, even in the original job: `sleep 3600` would
// start over at every checkpoint. epoll_wait fails with EINTR whenever its
// process is stopped (signal(7)).
#ifndef SSI_CHECKPOINT_PROCESSES_TIMED_WAITS_H_
#define SSI_CHECKPOINT_PROCESSES_TIMED_WAITS_H_

#include <span>

#include "base/clock.h"
#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// Records the waits in `manifest`. Call as late as possible while the job runs:
// the start time of a wait is lost once the thread is stopped.
void MarkWaits(std::span<const HostPid> processes, Manifest& manifest);
// For a migration, after MarkWaits: keeps all stopped processes stopped, even
// CMD.
void MarkPauses(std::span<const HostPid> processes, Manifest& manifest);

// Call once the job is stopped. Records the final waits in `manifest`,
// replacing any from MarkWaits. `before` is the previous checkpoint's manifest,
// which has the deadlines of the waits that were already in progress then.
Status FindWaits(std::span<const HostPid> processes, const Manifest& before,
                 Nanos now, Manifest& manifest);

// Call after CRIU has run. Restarts the waits with their remaining time, and
// makes ResumeRestoredJob skip the processes that were already stopped. Ignores
// threads that have exited.
Status RenewWaits(const Manifest& manifest, Nanos now);

// Returns the deadline of `wait` recorded in `before`, if it has not passed,
// else `now` + `limit`. Pure.
Nanos DeadlineOfWait(const Wait& wait, const Manifest& before, Nanos now,
                     Nanos limit);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_TIMED_WAITS_H_
