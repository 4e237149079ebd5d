// The PTRACE_SETOPTIONS flags for threads of a stand-in. Used by StandIn and
// TracedAtHome.
#ifndef SSI_DEPUTY_STAND_IN_TRACE_OPTIONS_H_
#define SSI_DEPUTY_STAND_IN_TRACE_OPTIONS_H_

#include "base/ids.h"
#include "supervisor/waits/traced_run.h"

namespace ssi {

// Stops a thread group leader before it exits. Once a traced process is a
// zombie, its parent's pidfd is readable, but the parent's wait finds nothing
// until the tracer has reaped it (kernel/exit.c). Detached in this stop, the
// process exits as if it had never been traced.
constexpr unsigned long kStopBeforeExit = PTRACE_O_TRACEEXIT;

// Options for a thread in the agent. The threads and children that it creates
// are traced from their first instruction.
constexpr unsigned long StandInOptions(HostPid process, HostPid thread) {
  return kHomeOptions | PTRACE_O_TRACECLONE | PTRACE_O_TRACEFORK |
         (thread == process ? kStopBeforeExit : 0);
}

}  // namespace ssi

#endif  // SSI_DEPUTY_STAND_IN_TRACE_OPTIONS_H_
