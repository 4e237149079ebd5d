#ifndef SSI_PROCESS_TRACING_STOP_AGAIN_H_
#define SSI_PROCESS_TRACING_STOP_AGAIN_H_

#include <signal.h>

#include "base/ids.h"
#include "base/result.h"
#include "process/tracing/tracee.h"

namespace ssi {

// A SIGSTOP that was taken from a process, because one of its threads had to
// run, is given back by one of these: not if a SIGCONT came later. All threads
// have been stopped or have blocked all signals since, so that it still pends.

// Sends it again. A SIGCONT that comes in this very moment is lost: a stop
// signal discards it (signal(7)).
void StopAgain(HostPid thread);

// What `thread`, which is in a ptrace stop, is to go on with: SIGSTOP or 0. No
// SIGCONT is lost: the thread is in a delivery stop now, and one that comes
// before the SIGSTOP acts takes it back (kernel/signal.c, ptrace_signal).
Result<int> DeliverStopAgain(const Tracee& thread);

// From any stop of `thread`, with `signal` on its way, into the delivery stop
// of a signal of ours, before the next instruction. All are blocked from here
// on; so `signal` goes back to the queue that it came from. `stop_pending` is
// set where a SIGSTOP was taken.
Status EnterDelivery(const Tracee& thread, int signal, bool& stop_pending);

// SIGTRAP is left unblocked for steps and breakpoints of ours (tracee.h), but
// one can also be sent to the program, which may block it. In a delivery stop:
// whether it is that one.
bool IsSentTrap(const Tracee& thread, const Stop& stop);
// Then: it goes back to its queue and stays there, blocked. From there `thread`
// runs on.
Status HoldTrap(const Tracee& thread);

// Puts a signal that was taken from `thread`, which is in a ptrace stop, back
// onto its queue. All are blocked from here on.
Status QueueAgain(const Tracee& thread, const siginfo_t& info,
                  bool& stop_pending);

}  // namespace ssi

#endif  // SSI_PROCESS_TRACING_STOP_AGAIN_H_
