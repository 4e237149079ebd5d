// Gives back signals, mainly SIGSTOP and SIGTRAP, that the tracer intercepted
// while it ran a thread for its own purposes. Built on ptrace's
// signal-delivery-stops. Used by the Injector, the agent code and the stand-in.
#ifndef SSI_PROCESS_TRACING_SIGNAL_REQUEUE_H_
#define SSI_PROCESS_TRACING_SIGNAL_REQUEUE_H_

#include <signal.h>

#include "base/ids.h"
#include "base/result.h"
#include "process/tracing/tracee.h"

namespace ssi {

// The next two functions give back a suppressed SIGSTOP, unless a SIGCONT
// arrived later. Such a SIGCONT is still pending, because all threads have been
// stopped or have blocked all signals since.

// Resends SIGSTOP. A SIGCONT that races with this is lost, because a stop
// signal discards it (signal(7)).
void StopAgain(HostPid thread);

// Returns the signal to resume the ptrace-stopped `thread` with: SIGSTOP or 0.
// No SIGCONT is lost: the thread is left in a signal-delivery-stop, where a
// SIGCONT still cancels the SIGSTOP (kernel/signal.c, ptrace_signal).
Result<int> RedeliverSigstop(const Tracee& thread);

// Resumes `thread` from any stop with `signal`, and brings it into the
// signal-delivery-stop of a dummy signal before its next instruction. All
// signals are blocked from then on, so `signal` returns to its queue. Sets
// `stop_pending` if a SIGSTOP was suppressed.
Status EnterDelivery(const Tracee& thread, int signal, bool& stop_pending);

// Returns true if `stop` delivers a SIGTRAP that was sent to the program. We
// leave SIGTRAP unblocked for our steps and breakpoints (tracee.h), even if the
// program blocks it.
bool IsSentTrap(const Tracee& thread, const Stop& stop);
// Blocks and requeues such a SIGTRAP, and resumes `thread`.
Status HoldTrap(const Tracee& thread);

// Requeues a signal that was taken from the ptrace-stopped `thread`. All
// signals are blocked from then on.
Status RequeueSignal(const Tracee& thread, const siginfo_t& info,
                     bool& stop_pending);

}  // namespace ssi

#endif  // SSI_PROCESS_TRACING_SIGNAL_REQUEUE_H_
