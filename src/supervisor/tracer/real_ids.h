// Lets a traced task use the groups and ACLs that its user namespace does not
// map. CallTracer lets each such call run, and then has its result corrected
// through id_proxy.h.
//
// Any program can set real ids. Only the tools that copy or show owners also
// read them, because that means trapping every stat(2).
#ifndef SSI_SUPERVISOR_TRACER_REAL_IDS_H_
#define SSI_SUPERVISOR_TRACER_REAL_IDS_H_

#include <cstdint>

#include "process/tracing/tracee.h"
#include "supervisor/tracer/id_proxy.h"

namespace ssi {

// Until this is called, the predicates below return false.
void UseIdProxy(int socket);

// Has the task host or the job's relay make the call, or else makes it here.
// Fails if the call does.
Result<IdCall> CallWithRealIds(const IdCall& call, int file);

// Whether the process needs the filter of BuildIdFilter().
bool ReadsRealIds(HostPid process);

bool MayNameUnmappedIds(std::uint64_t nr);
// Call in the syscall-exit-stop of such a call.
void CorrectUnmappedIds(const Tracee& thread, Registers& registers);

}  // namespace ssi

#endif  // SSI_SUPERVISOR_TRACER_REAL_IDS_H_
