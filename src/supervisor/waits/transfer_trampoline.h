// Completes a partial write or receive (FindPartialTransfer) without a tracer.
// The thread runs generated x86-64 code that transfers the rest and returns the
// full count. Unlike a HeldTransfer, that state is all in its memory and
// registers, so a checkpoint contains it. Used when a job is stopped for CRIU.
#ifndef SSI_SUPERVISOR_WAITS_TRANSFER_TRAMPOLINE_H_
#define SSI_SUPERVISOR_WAITS_TRANSFER_TRAMPOLINE_H_

#include "base/result.h"
#include "process/image.h"
#include "process/tracing/tracee.h"

namespace ssi {

// The thread must be in a ptrace stop, just past the `syscall` of `cut`, and be
// detached next. A signal handler without SA_RESTART ends the transfer early,
// as it does natively. Does nothing for a non-blocking transfer.
Status ContinueInTrampoline(const Tracee& thread, const PendingCall& cut);

}  // namespace ssi

#endif  // SSI_SUPERVISOR_WAITS_TRANSFER_TRAMPOLINE_H_
