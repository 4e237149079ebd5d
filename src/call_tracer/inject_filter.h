// Installs the filter of trapped_calls.h in a thread that is in a ptrace stop.
//
// Unlike Injector, these functions leave the thread in a syscall-exit-stop that
// wait(2) has yet to report, so that whoever expected such a stop still gets
// it. A thread that was in another stop must be interrupted or detached: only
// then does it restart an interrupted call, or rejoin its group-stop.
#ifndef SSI_CALL_TRACER_INJECT_FILTER_H_
#define SSI_CALL_TRACER_INJECT_FILTER_H_

#include "base/unique_fd.h"
#include "call_tracer/file_change.h"
#include "process/tracing/tracee.h"

namespace ssi {

// In a seccomp stop: leaves the call so that the thread will make it again.
Status PostponeCall(const Tracee& thread);

// These must not be called in a seccomp or syscall-entry stop. The first
// applies to the whole process. The second applies to this thread, takes
// precedence, and returns its listener.
Status InjectTraceFilter(const Tracee& thread, WatchedFds watched);
Result<UniqueFd> InjectNotifyFilter(const Tracee& thread);
// Adds the filter of real_ids.h to the whole process.
Status InjectIdFilter(const Tracee& thread);
// Likewise, in an exec stop.
Status InjectIdFilterAtExec(const Tracee& thread);

}  // namespace ssi

#endif  // SSI_CALL_TRACER_INJECT_FILTER_H_
