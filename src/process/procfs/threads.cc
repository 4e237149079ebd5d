#include "process/procfs/threads.h"

#include <signal.h>

#include <algorithm>
#include <cerrno>
#include <sstream>

#include <fmt/format.h>

#include "base/files.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/status_text.h"

namespace ssi {

Result<std::vector<HostPid>> ThreadsOf(HostPid pid) {
  std::vector<HostPid> found;
  const Status listed = ForEachNumericEntry(
      ProcPath(pid, "task"),
      [&found](int, int tid) { found.push_back(HostPid{tid}); });
  if (!listed) {
    const int error = listed.error().sys_errno;
    return FailErrno(error == ENOENT ? ESRCH : error, "threads of {}",
                     Raw(pid));
  }
  std::sort(found.begin(), found.end(), [pid](HostPid a, HostPid b) {
    return (a != pid) != (b != pid) ? a == pid : Raw(a) < Raw(b);
  });
  return found;
}

// The kernel's count is atomic, and includes every known thread that still
// exists after it was read.
bool HasOnlyThreads(HostPid pid, std::span<const HostPid> threads) {
  constexpr std::size_t kThreadCountField = 20;
  auto exists = [](HostPid thread) {
    return ::kill(Raw(thread), 0) == 0 || errno == EPERM;
  };
  const auto stat = StatFields::ReadThread(pid);
  return stat ? stat->Number(kThreadCountField).value_or(0) <=
                    std::ranges::count_if(threads, exists)
              : !exists(pid);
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
  const auto process = StatusNumber(ReadStatus(thread), "Tgid");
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

Result<std::string> ReadThreadName(HostPid thread) {
  SSI_ASSIGN(std::string name, ReadProc(thread, "comm"));
  if (name.ends_with('\n')) {
    name.pop_back();
  }
  return name;
}

bool HasExited(HostPid thread) {
  auto stat = StatFields::Read(thread);
  return !stat || stat->state() == 'Z' || stat->state() == 'X';
}

}  // namespace ssi
