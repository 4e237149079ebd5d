#ifndef SSI_PROCESS_DESCRIPTORS_PIDFD_TARGET_H_
#define SSI_PROCESS_DESCRIPTORS_PIDFD_TARGET_H_

#include <optional>

#include "base/ids.h"

namespace ssi {

// Whom a pidfd means.
struct PidFdTarget {
  HostPid process{};
  HostPid thread{};        // the same, or the one that it was opened for
  bool of_thread = false;  // PIDFD_THREAD: signals go to that thread alone
};

// Of a descriptor of another process, by /proc/PID/fdinfo. Nothing where it is
// no pidfd, or of a process that is gone.
std::optional<PidFdTarget> TargetOfPidFd(HostPid owner, int fd);

}  // namespace ssi

#endif  // SSI_PROCESS_DESCRIPTORS_PIDFD_TARGET_H_
