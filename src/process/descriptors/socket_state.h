#ifndef SSI_PROCESS_DESCRIPTORS_SOCKET_STATE_H_
#define SSI_PROCESS_DESCRIPTORS_SOCKET_STATE_H_

#include <cstdint>
#include <optional>

#include "base/clock.h"
#include "base/ids.h"

namespace ssi {

// How long a system call of a thread of another process on its socket `fd`
// waits at most: SO_RCVTIMEO or SO_SNDTIMEO (socket(7)). Nothing where it waits
// for ever, is no such call or no socket, or cannot be looked at.
std::optional<Nanos> SocketTimeout(HostPid thread, std::uint64_t number,
                                   int fd);

// Whether it is a socket that gives and takes bytes without borders between
// them.
bool IsStreamSocket(HostPid thread, int fd);
// Whether it is a socket that keeps what each call sends apart.
bool KeepsBorders(HostPid thread, int fd);

}  // namespace ssi

#endif  // SSI_PROCESS_DESCRIPTORS_SOCKET_STATE_H_
