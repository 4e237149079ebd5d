#ifndef SSI_REMOTE_BODY_HIDDEN_FAULTS_H_
#define SSI_REMOTE_BODY_HIDDEN_FAULTS_H_

#include "process/cpu/cpu_table.h"
#include "process/signals/signal_state.h"
#include "process/tracing/tracee.h"
#include "remote/body/body.h"

namespace ssi {

// Faults of a thread away that it would not have at home, and must not know of.
// Each is asked in the delivery stop of its signal. Where it is true, mask and
// action are as they were, and the signal is to be forgotten.

// SIGSEGV: the CPUID instruction, which has told it of home's CPU now.
bool AnswersCpuid(Body& body, const Tracee& tracee, const CpuTable& home,
                  const ThreadSignals& signals);

// For a SIGILL: whether home's CPU may have the instruction. Then it is not
// delivered.
bool MayRunAtHome(Body& body, const Tracee& tracee, const CpuTable& home,
                  const ThreadSignals& signals);

// SIGBUS: a page behind the end that a file of home's had when it was mapped
// here. Others may have made the file longer since: only home knows.
bool MayBeInFile(Body& body, const Tracee& tracee,
                 const ThreadSignals& signals);

// Of a thread that has been taken out of the gate, which read what the program
// pointed to: the kernel will say EFAULT. False where it is no fault.
bool ForgivesFault(Body& body, const Tracee& tracee,
                   const ThreadSignals& signals);

}  // namespace ssi

#endif  // SSI_REMOTE_BODY_HIDDEN_FAULTS_H_
