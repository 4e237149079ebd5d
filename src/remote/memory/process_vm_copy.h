// Emulates process_vm_readv(2) and process_vm_writev(2) between two guests on
// the same node, which MPI ranks use for large messages. Called by AwayCalls
// (away_own.cc).
#ifndef SSI_REMOTE_MEMORY_PROCESS_VM_COPY_H_
#define SSI_REMOTE_MEMORY_PROCESS_VM_COPY_H_

#include <cstdint>
#include <optional>

#include "supervisor/notifications.h"

namespace ssi {

// Returns the number of bytes copied, or nullopt if the copy cannot be
// completed; home then determines the syscall's result.
std::optional<std::int64_t> EmulateProcessVmCopy(const Notification& call,
                                                 HostPid other);

}  // namespace ssi

#endif  // SSI_REMOTE_MEMORY_PROCESS_VM_COPY_H_
