#ifndef SSI_REMOTE_MEMORY_COPY_BETWEEN_H_
#define SSI_REMOTE_MEMORY_COPY_BETWEEN_H_

#include <cstdint>
#include <optional>

#include "supervisor/notifications.h"

namespace ssi {

// Makes a guest's process_vm_readv or process_vm_writev on another guest, as
// the ranks of an MPI job pass large messages. Nothing where not all can be
// copied: home knows what that call gives.
std::optional<std::int64_t> CopyBetween(const Notification& call,
                                        HostPid other);

}  // namespace ssi

#endif  // SSI_REMOTE_MEMORY_COPY_BETWEEN_H_
