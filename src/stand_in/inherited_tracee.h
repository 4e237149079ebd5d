#ifndef SSI_STAND_IN_INHERITED_TRACEE_H_
#define SSI_STAND_IN_INHERITED_TRACEE_H_

#include <optional>

#include "base/ids.h"

namespace ssi {

// A traced thread that calls clone(CLONE_PTRACE) passes its tracer on to the
// child without a ptrace event, and the child waits in its first stop. Returns
// such a child, if it is next in line for wait(2). The home supervisor detaches
// it.
std::optional<HostPid> FindInheritedTracee();

}  // namespace ssi

#endif  // SSI_STAND_IN_INHERITED_TRACEE_H_
