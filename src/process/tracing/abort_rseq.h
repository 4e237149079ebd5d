// Aborts the restartable sequence (rseq(2)) that a stopped thread is in. The
// kernel would do so on resume, but forgets to once the thread has executed an
// injected syscall. Called by capture.cc and the Injector.
#ifndef SSI_PROCESS_TRACING_ABORT_RSEQ_H_
#define SSI_PROCESS_TRACING_ABORT_RSEQ_H_

#include "base/result.h"
#include "process/kernel.h"
#include "process/tracing/registers.h"
#include "process/tracing/tracee.h"

namespace ssi {

// If the thread is inside a critical section, sets its ip to the abort handler,
// both in the tracee and in `registers`, which must be its current registers.
Status AbortRseq(const Tracee& tracee, const RseqConfiguration& rseq,
                 Registers& registers);

}  // namespace ssi

#endif  // SSI_PROCESS_TRACING_ABORT_RSEQ_H_
