// Finds children that became tracees through clone(CLONE_PTRACE), which passes
// the tracer on without a ptrace event and leaves the child waiting in its
// first stop. HomeSupervisor polls for them and detaches them.
#ifndef SSI_STAND_IN_INHERITED_TRACEE_H_
#define SSI_STAND_IN_INHERITED_TRACEE_H_

#include <optional>

#include "base/ids.h"

namespace ssi {

// Returns such a child, if it is next in line for wait(2).
std::optional<HostPid> FindInheritedTracee();

}  // namespace ssi

#endif  // SSI_STAND_IN_INHERITED_TRACEE_H_
