// Reads a process's private and locked memory sizes from /proc/TID/status. Used
// to estimate the size of migrations and checkpoints, and for statistics.
#ifndef SSI_PROCESS_PROCFS_PRIVATE_MEMORY_H_
#define SSI_PROCESS_PROCFS_PRIVATE_MEMORY_H_

#include <cstdint>

#include "base/ids.h"

namespace ssi {

// Returns the anonymous memory in RAM or swap, in bytes, which a migration
// would send. `thread` must be a live thread; returns 0 if it is gone.
std::uint64_t PrivateMemoryOf(HostPid thread);
// Likewise for locked memory (mlock(2)).
std::uint64_t LockedMemoryOf(HostPid thread);

}  // namespace ssi

#endif  // SSI_PROCESS_PROCFS_PRIVATE_MEMORY_H_
