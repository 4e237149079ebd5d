#include "tasks/runs/reap_children.h"

#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/files.h"
#include "process/procfs/status_text.h"

namespace ssi::tasks {

std::vector<ReapedChild> ReapChildren(bool counts_writes) {
  // The kernel adds a child's count to ours when we reap it.
  const auto written = [counts_writes] {
    return StatusNumber(
        counts_writes ? ReadFile("/proc/self/io").value_or("") : "", "wchar");
  };
  std::vector<ReapedChild> children;
  for (siginfo_t next{};
       ::waitid(P_ALL, 0, &next, WEXITED | WNOHANG | WNOWAIT | __WALL) == 0 &&
       next.si_pid != 0;
       next = {}) {
    ReapedChild& child = children.emplace_back();
    child.pid = next.si_pid;
    child.session = ::getsid(child.pid);
    const auto before = written();
    rusage used{};
    ::wait4(child.pid, &child.wait_status, __WALL, &used);
    child.peak_memory = static_cast<std::uint64_t>(used.ru_maxrss) << 10;
    child.cpu_seconds =
        InSeconds(InNanos(used.ru_utime) + InNanos(used.ru_stime));
    if (const auto after = written(); before && after) {
      child.written = *after - *before;
    }
  }
  return children;
}

}  // namespace ssi::tasks
