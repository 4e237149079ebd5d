// Copies the arguments of a guest's execve(2) or execveat(2) out of its memory,
// so that the stand-in can execute the syscall at home. Called by Guest
// (guest_lifecycle.cc).
#ifndef SSI_REMOTE_GUEST_EXEC_ARGUMENTS_H_
#define SSI_REMOTE_GUEST_EXEC_ARGUMENTS_H_

#include <optional>

#include "process/tracing/registers.h"
#include "proto/session.pb.h"
#include "supervisor/guest_memory.h"

namespace ssi {

// Returns nullopt if the arguments do not fit into one message, in which case
// the process must return home for the syscall.
std::optional<wire::Execute> ReadExecArguments(supervisor::GuestMemory& memory,
                                               const Registers& registers);

}  // namespace ssi

#endif  // SSI_REMOTE_GUEST_EXEC_ARGUMENTS_H_
