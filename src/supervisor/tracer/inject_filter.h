// Installs the filter of trapped_calls.h in a thread that is in a ptrace stop.
// See InjectCalls for the stop in which it is left.
#ifndef SSI_SUPERVISOR_TRACER_INJECT_FILTER_H_
#define SSI_SUPERVISOR_TRACER_INJECT_FILTER_H_

#include "base/unique_fd.h"
#include "process/tracing/stepped_calls.h"
#include "supervisor/tracer/file_change.h"

namespace ssi {

// InjectNotifyFilter needs them. RHEL 8 has none.
bool HasSeccompNotifications();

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

#endif  // SSI_SUPERVISOR_TRACER_INJECT_FILTER_H_
