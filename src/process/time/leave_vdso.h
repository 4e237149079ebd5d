// Single-steps a stopped thread out of the vDSO (PTRACE_SINGLESTEP) before it
// is captured. Called by the stand-in and by remote/body/vdso_proxy.cc.
#ifndef SSI_PROCESS_TIME_LEAVE_VDSO_H_
#define SSI_PROCESS_TIME_LEAVE_VDSO_H_

#include <functional>
#include <vector>

#include "base/result.h"
#include "process/memory/vmas.h"
#include "process/tracing/tracee.h"

namespace ssi {

// Lets a stopped thread finish reading a clock in the vDSO. That code depends
// on the vvar time pages, which differ on another node: outside a time
// namespace the second page is missing (SIGBUS), and where the vDSO is
// redirected to another they are zeros.
//
// Stops early at a `syscall` instruction, which does not depend on them, unless
// it is in our own patch (cpu_clocks.h). Signals stay pending, and the thread
// is stopped again on return. Returns kRetry if it takes too many steps.
Status LeaveVdso(const Tracee& tracee, const std::vector<Vma>& vmas);

// The general form: single-steps a stopped thread while `should_step` is true
// for its ip. If the code loops, lets it run freely to its return address.
// Stops early on a fault.
using StepPredicate = std::function<bool(RemoteAddr ip)>;
Status StepWhile(const Tracee& tracee, const StepPredicate& should_step);

}  // namespace ssi

#endif  // SSI_PROCESS_TIME_LEAVE_VDSO_H_
