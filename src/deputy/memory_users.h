// Who uses shared memory at home, and whether somebody else could come to it.
#ifndef SSI_DEPUTY_MEMORY_USERS_H_
#define SSI_DEPUTY_MEMORY_USERS_H_

#include <optional>
#include <set>

#include "base/ids.h"
#include "migration/seats.h"

namespace ssi {

// One that is none of `known` and has it mapped, or may attach it; or that has
// it open; the pid 0
// where it has a name, or that is in doubt. `suspect` is looked at first. Looks
// into all processes that this user may: some milliseconds for a hundred.
std::optional<HostPid> FindOtherUser(const migration::SharedObject& object,
                                     const std::set<HostPid>& known,
                                     HostPid suspect);

}  // namespace ssi

#endif  // SSI_DEPUTY_MEMORY_USERS_H_
