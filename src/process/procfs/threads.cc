#include "process/procfs/threads.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>

#include <algorithm>
#include <cerrno>
#include <memory>
#include <sstream>

#include <fmt/format.h>

#include "base/fd_reserve.h"
#include "base/files.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/status_text.h"

namespace ssi {

Result<std::vector<HostPid>> ThreadsOf(HostPid pid) {
  std::string path = fmt::format("/proc/{}/task", Raw(pid));
  auto directory = OpenShortLived(path, O_RDONLY | O_DIRECTORY);
  if (!directory) {
    int error = directory.error().sys_errno;
    return FailErrno(error == ENOENT ? ESRCH : error, "threads of {}",
                     Raw(pid));
  }
  std::unique_ptr<DIR, int (*)(DIR*)> dir(::fdopendir(directory->get()),
                                          &::closedir);
  if (!dir) {
    return FailErrno(errno, "threads of {}", Raw(pid));
  }
  (void)directory->Release();
  std::vector<HostPid> found;
  while (const dirent* entry = ::readdir(dir.get())) {
    if (auto number = ParseNumber<pid_t>(entry->d_name)) {
      found.push_back(HostPid{*number});
    }
  }
  std::sort(found.begin(), found.end(), [pid](HostPid a, HostPid b) {
    return (a != pid) != (b != pid) ? a == pid : Raw(a) < Raw(b);
  });
  return found;
}

std::vector<pid_t> ChildrenOf(pid_t pid) {
  std::vector<pid_t> children;
  // Each thread has its own list of children.
  auto threads = ThreadsOf(HostPid{pid});
  for (HostPid thread : threads.value_or(std::vector<HostPid>())) {
    auto text =
        ReadFile(fmt::format("/proc/{}/task/{}/children", pid, Raw(thread)));
    std::istringstream stream(text ? *text : "");
    for (pid_t child = 0; stream >> child;) {
      children.push_back(child);
    }
  }
  return children;
}

bool IsProcess(HostPid pid) {
  // Only a leader, even a zombie, has tid == tgid. tgkill(2) looks the thread
  // up before it checks permission.
  return ::tgkill(Raw(pid), Raw(pid), 0) == 0 || errno == EPERM;
}

HostPid ProcessOf(HostPid thread) {
  auto status = ReadFile(fmt::format("/proc/{}/status", Raw(thread)));
  auto process = status ? StatusNumber(*status, "Tgid") : std::nullopt;
  return process ? HostPid{static_cast<pid_t>(*process)} : thread;
}

HostPid LivingThread(HostPid pid) {
  if (HasExited(pid)) {
    auto threads = ThreadsOf(pid);
    for (HostPid thread : threads.value_or(std::vector<HostPid>())) {
      if (!HasExited(thread)) {
        return thread;
      }
    }
  }
  return pid;
}

bool HasExited(HostPid thread) {
  auto stat = StatFields::Read(thread);
  return !stat || stat->state() == 'Z' || stat->state() == 'X';
}

}  // namespace ssi
