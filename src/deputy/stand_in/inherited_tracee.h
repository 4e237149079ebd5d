// Finds children that became tracees through clone(CLONE_PTRACE), which passes
// the tracer on without a ptrace event and leaves the child waiting in its
// first stop. JobChildren detaches them.
#ifndef SSI_DEPUTY_STAND_IN_INHERITED_TRACEE_H_
#define SSI_DEPUTY_STAND_IN_INHERITED_TRACEE_H_

#include "base/ids.h"

namespace ssi {

// `child` must be in a ptrace stop.
bool IsInheritedTracee(HostPid child);

}  // namespace ssi

#endif  // SSI_DEPUTY_STAND_IN_INHERITED_TRACEE_H_
