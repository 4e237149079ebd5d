#ifndef SSI_REMOTE_GUEST_EXECUTION_H_
#define SSI_REMOTE_GUEST_EXECUTION_H_

#include <optional>

#include "process/tracing/registers.h"
#include "proto/session.pb.h"
#include "supervisor/guest_memory.h"

namespace ssi {

// What an execve or execveat that a guest is about to make says, for home to
// make it. Nothing where that is too much for one message: the process has to
// come home for it.
std::optional<wire::Execute> ReadExecution(supervisor::GuestMemory& memory,
                                           const Registers& registers);

}  // namespace ssi

#endif  // SSI_REMOTE_GUEST_EXECUTION_H_
