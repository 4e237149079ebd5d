// Resolves a pidfd held by another process to its target, through
// /proc/PID/fdinfo. Used by home_calls for forwarded syscalls on pidfds.
#ifndef SSI_PROCESS_DESCRIPTORS_PIDFD_TARGET_H_
#define SSI_PROCESS_DESCRIPTORS_PIDFD_TARGET_H_

#include <optional>

#include "base/ids.h"

namespace ssi {

// The process or thread that a pidfd refers to.
struct PidFdTarget {
  HostPid process{};
  HostPid thread{};        // equals `process` unless `of_thread`
  bool of_thread = false;  // PIDFD_THREAD: signals go to that thread alone
};

// Returns nullopt if `fd` is not a pidfd or its target is gone.
std::optional<PidFdTarget> TargetOfPidFd(HostPid owner, int fd);

}  // namespace ssi

#endif  // SSI_PROCESS_DESCRIPTORS_PIDFD_TARGET_H_
