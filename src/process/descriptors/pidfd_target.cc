#include "process/descriptors/pidfd_target.h"

#include <fcntl.h>

#include <fmt/format.h>

#include "base/files.h"
#include "process/procfs/status_text.h"

namespace ssi {

std::optional<PidFdTarget> TargetOfPidFd(HostPid owner, int fd) {
  constexpr std::uint64_t kOfThread = O_EXCL;  // PIDFD_THREAD, Linux 6.9
  auto info = ReadFile(fmt::format("/proc/{}/fdinfo/{}", Raw(owner), fd));
  auto pid = info ? StatusNumber(*info, "Pid") : std::nullopt;
  if (!pid || *pid == 0) {
    return std::nullopt;
  }
  PidFdTarget target;
  target.process = target.thread = HostPid{static_cast<pid_t>(*pid)};
  target.of_thread =
      (StatusNumber(*info, "flags", 8).value_or(0) & kOfThread) != 0;
  if (target.of_thread) {
    auto status = ReadFile(fmt::format("/proc/{}/status", *pid));
    auto process = status ? StatusNumber(*status, "Tgid") : std::nullopt;
    if (!process) {
      return std::nullopt;
    }
    target.process = HostPid{static_cast<pid_t>(*process)};
  }
  return target;
}

}  // namespace ssi
