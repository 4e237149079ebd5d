#include "process/descriptors/pidfd_target.h"

#include <fcntl.h>

#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/status_text.h"

namespace ssi {

std::optional<PidFdTarget> TargetOfPidFd(HostPid owner, int fd) {
  constexpr int kOfThread = O_EXCL;  // PIDFD_THREAD, Linux 6.9
  const FdInfo info = FdInfo::Read(owner, fd);
  const auto pid = StatusNumber(info.text, "Pid");
  if (!pid || *pid == 0) {
    return std::nullopt;
  }
  PidFdTarget target;
  target.process = target.thread = HostPid{static_cast<pid_t>(*pid)};
  target.of_thread = (info.flags & kOfThread) != 0;
  if (target.of_thread) {
    const auto process = StatusNumber(ReadStatus(target.thread), "Tgid");
    if (!process) {
      return std::nullopt;
    }
    target.process = HostPid{static_cast<pid_t>(*process)};
  }
  return target;
}

}  // namespace ssi
