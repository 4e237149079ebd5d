// Threads of a job that wait for at most some time, and processes that wait for
// a SIGCONT.
//
// What is left of it only the kernel's restart block knows, and criu makes the
// call end with EINTR instead, in the job that it has saved too: `sleep 3600`
// would begin anew with each checkpoint. epoll_wait ends with EINTR whenever
// its process is stopped (signal(7)).
#ifndef SSI_CHECKPOINT_PROCESSES_TIMED_WAITS_H_
#define SSI_CHECKPOINT_PROCESSES_TIMED_WAITS_H_

#include <span>

#include "base/clock.h"
#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// Notes them in `manifest` while the job runs, as late as can be: since when
// one waits cannot be known any more once it is stopped.
void MarkWaits(std::span<const HostPid> processes, Manifest& manifest);
// After that, for a job that moves: all stopped processes stay so, CMD too.
void MarkPauses(std::span<const HostPid> processes, Manifest& manifest);

// Once the job stands still: notes them in `manifest` in the place of what
// MarkWaits() found, if it was called. `before`: that of the last checkpoint,
// which knows since when one waits that was noted there.
Status FindWaits(std::span<const HostPid> processes, const Manifest& before,
                 Nanos now, Manifest& manifest);

// After criu: they go on to wait, for what is left of their time, and LetGoOn
// leaves out who was stopped before. Nothing of a thread that is gone.
Status RenewWaits(const Manifest& manifest, Nanos now);

// Until when a call lasts that is the one that was noted, or begins now. Pure.
Nanos EndOfWait(const Wait& wait, const Manifest& before, Nanos now,
                Nanos limit);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_TIMED_WAITS_H_
