// Injects system calls into a thread that is in a ptrace stop, by stepping it
// with PTRACE_SYSCALL.
//
// Unlike Injector, these functions leave the thread in a stop that wait(2) has
// yet to report, so that whoever expected such a stop still gets it. A thread
// that was in another stop must be interrupted or detached: only then does it
// restart an interrupted call, or rejoin its group-stop.
#ifndef SSI_PROCESS_TRACING_STEPPED_CALLS_H_
#define SSI_PROCESS_TRACING_STEPPED_CALLS_H_

#include <cstdint>
#include <functional>

#include "process/tracing/tracee.h"

namespace ssi {

// Makes one call in the thread. A negative result becomes an error.
using InjectedCall =
    std::function<Result<std::uint64_t>(std::uint64_t nr, const CallArgs&)>;
using CallSequence = std::function<Status(const InjectedCall&)>;

// Must not be called in a seccomp or syscall-entry stop. Ends in a
// syscall-exit-stop.
Status InjectCalls(const Tracee& thread, const CallSequence& calls);

// In a stop within a call: runs the thread to its syscall-exit-stop.
Status FinishCurrentCall(const Tracee& thread);

// In a seccomp stop: leaves the call so that the thread will make it again.
Status PostponeCall(const Tracee& thread);

// Begins and ends in the seccomp stop of the same call.
Status InjectInSeccompStop(const Tracee& thread, const CallSequence& calls);

}  // namespace ssi

#endif  // SSI_PROCESS_TRACING_STEPPED_CALLS_H_
