// Recognizes faults that a guest takes only because it is remote, and that the
// program must not see. Guest calls these functions in the ptrace
// signal-delivery stop.
#ifndef SSI_REMOTE_BODY_HIDDEN_FAULTS_H_
#define SSI_REMOTE_BODY_HIDDEN_FAULTS_H_

#include "process/cpu/cpu_table.h"
#include "process/signals/signal_state.h"
#include "process/tracing/tracee.h"
#include "remote/body/body.h"

namespace ssi {

// If a function returns true, it has restored the signal mask and action, and
// the caller must suppress the signal.

// For SIGSEGV: emulates a faulting CPUID with the values of home's CPU.
bool EmulateCpuid(Body& body, const Tracee& tracee, const CpuTable& home,
                  const ThreadSignals& signals);

// For SIGILL: returns whether home's CPU may support the instruction.
bool MayRunAtHome(Body& body, const Tracee& tracee, const CpuTable& home,
                  const ThreadSignals& signals);

// For SIGBUS: returns whether the access is beyond the size that a home file
// had when it was mapped here. Only home knows whether it has grown since.
bool MayBeInFile(Body& body, const Tracee& tracee,
                 const ThreadSignals& signals);

// For a thread that faulted on a program pointer in the fast path and has been
// moved out of it; the real syscall will return EFAULT. Returns false if the
// signal is not a memory fault.
bool SuppressFault(Body& body, const Tracee& tracee,
                   const ThreadSignals& signals);

}  // namespace ssi

#endif  // SSI_REMOTE_BODY_HIDDEN_FAULTS_H_
