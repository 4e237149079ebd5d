// Finds the processes on the home node that map a shared memory object, by
// scanning /proc/PID/maps. SharedMemoryOwners calls this on a worker thread
// before it hands the object to a remote node.
#ifndef SSI_DEPUTY_MEMORY_USERS_H_
#define SSI_DEPUTY_MEMORY_USERS_H_

#include <optional>
#include <set>

#include "base/ids.h"
#include "migration/memory_ownership.h"

namespace ssi {

// A process that has `object` mapped and is not in `known`; pid 0 if that
// cannot be ruled out. `suspect` is checked first. Reads the maps of every
// process that this user may inspect, which takes a few milliseconds for a
// hundred.
std::optional<HostPid> FindOtherUser(const migration::SharedObject& object,
                                     const std::set<HostPid>& known,
                                     HostPid suspect);

}  // namespace ssi

#endif  // SSI_DEPUTY_MEMORY_USERS_H_
