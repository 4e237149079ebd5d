// Checks, through /proc and kcmp(2), whether a process uses a feature that
// prevents migration (own namespaces, seccomp, io_uring, device mappings, ...).
// Called by the deputy before a migration, and for `ssictl why`.
#ifndef SSI_DEPUTY_STAND_IN_MOVABLE_H_
#define SSI_DEPUTY_STAND_IN_MOVABLE_H_

#include <cstdint>
#include <optional>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "process/memory/vmas.h"

namespace ssi {

// State inherited from ssirun's environment, which is not an obstacle.
struct Baseline {
  unsigned seccomp_filters = 0;
};
Baseline BaselineOfThisProcess();

// Returns the "cantmove" reason for the user, or nullopt if the process can
// migrate. The answer can change until the freeze, so check again then, along
// with WhyMappingsForbid(). With `traced_by_us`, a tracer is not an obstacle.
std::optional<std::string> WhyNotMovable(HostPid pid, const Baseline& baseline,
                                         bool traced_by_us);

// A frozen process must not share its address space with another one (vfork,
// posix_spawn, CLONE_VM): a migration would unmap the other's memory too.
std::optional<std::string> WhySharedAddressSpaceForbids(HostPid pid);

// Checks the mappings of a frozen process.
std::optional<std::string> WhyMappingsForbid(const std::vector<Vma>& vmas);

}  // namespace ssi

#endif  // SSI_DEPUTY_STAND_IN_MOVABLE_H_
