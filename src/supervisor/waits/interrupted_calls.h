// Detects syscalls that a ptrace stop ended early, with EINTR (see signal(7))
// or a short count, and arranges their restart. An untraced program would not
// see such results. Used wherever the home supervisor stops a thread: freezes,
// TracedRun, the deputy, Explainer and checkpoints.
#ifndef SSI_SUPERVISOR_WAITS_INTERRUPTED_CALLS_H_
#define SSI_SUPERVISOR_WAITS_INTERRUPTED_CALLS_H_

#include <optional>
#include <vector>

#include "base/result.h"
#include "process/image.h"
#include "process/tracing/registers.h"
#include "process/tracing/tracee.h"
#include "supervisor/transfers.h"

namespace ssi {

// Returns whether the stop cut the thread's syscall short. Valid only if no
// signal is deliverable.
bool WasInterruptedByStop(HostPid thread, const Registers& registers);
// If the syscall was cut short, makes it restart when the thread resumes.
Status RestartIfInterrupted(const Tracee& tracee);

// Makes an EINTR final, so that later ptrace stops do not undo it. Call in or
// before a group-stop: stop signals cause it natively too (signal(7)).
Status KeepEintr(const Tracee& tracee);

// Detects a partial write to a pipe, socket or terminal, or a partial receive
// that was to wait for all data, and returns the call with the bytes done.
// Natively only a signal ends such a call early.
std::optional<PendingCall> FindPartialTransfer(HostPid thread,
                                               const Registers& registers);

// Returns the calls that transfer the rest, one for each buffer.
std::vector<supervisor::PartOfTransfer> RemainingParts(HostPid thread,
                                                       const PendingCall& cut);

}  // namespace ssi

#endif  // SSI_SUPERVISOR_WAITS_INTERRUPTED_CALLS_H_
