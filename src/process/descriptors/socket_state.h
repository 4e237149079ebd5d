// Reads the type and timeouts of another process's socket, using pidfd_getfd(2)
// and getsockopt(2). Used by the stand-in for interrupted syscalls, and by
// deputy/calls/call_descriptor.cc.
#ifndef SSI_PROCESS_DESCRIPTORS_SOCKET_STATE_H_
#define SSI_PROCESS_DESCRIPTORS_SOCKET_STATE_H_

#include <cstdint>
#include <optional>

#include "base/clock.h"
#include "base/ids.h"

namespace ssi {

// Returns the timeout of syscall `nr` on a thread's socket `fd`:
// SO_RCVTIMEO or SO_SNDTIMEO (socket(7)). Returns nullopt if there is no
// timeout, the syscall does not use one, or `fd` is not an accessible socket.
std::optional<Nanos> SocketTimeout(HostPid thread, std::uint64_t nr, int fd);

// Returns true if `fd` is a SOCK_STREAM socket.
bool IsStreamSocket(HostPid thread, int fd);
// Returns true if `fd` is a socket that preserves message boundaries.
bool KeepsMessageBoundaries(HostPid thread, int fd);

}  // namespace ssi

#endif  // SSI_PROCESS_DESCRIPTORS_SOCKET_STATE_H_
