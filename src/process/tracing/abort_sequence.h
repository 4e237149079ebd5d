#ifndef SSI_PROCESS_TRACING_ABORT_SEQUENCE_H_
#define SSI_PROCESS_TRACING_ABORT_SEQUENCE_H_

#include "base/result.h"
#include "process/kernel.h"
#include "process/tracing/registers.h"
#include "process/tracing/tracee.h"

namespace ssi {

// A stopped thread that is inside a restartable sequence (rseq(2)) goes on at
// its abort handler: in the tracee, and in `registers`, which are its own. The
// kernel would see to that, but forgets it once the thread has made a call for
// us.
Status AbortSequence(const Tracee& tracee, const RseqConfiguration& rseq,
                     Registers& registers);

}  // namespace ssi

#endif  // SSI_PROCESS_TRACING_ABORT_SEQUENCE_H_
