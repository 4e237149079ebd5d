#include "batch/line_processes.h"

#include <unistd.h>

#include <string>

#include "process/procfs/proc_files.h"
#include "process/procfs/threads.h"

namespace ssi::batch {

namespace {

bool BelongsToLine(pid_t pid, pid_t leader, std::string_view marker) {
  const pid_t group = ::getpgid(pid);
  if (pid == leader || group == leader || ::getsid(pid) == leader) {
    return true;
  }
  const std::string end(1, '\0');
  return !marker.empty() &&
         (end + ReadProc(HostPid{pid}, "environ").value_or(""))
             .contains(end + std::string(marker) + end);
}

}  // namespace

std::vector<pid_t> ProcessesOfLine(pid_t leader, std::string_view marker) {
  std::vector<pid_t> found = ChildrenOf(::getpid());
  std::erase_if(found,
                [&](pid_t pid) { return !BelongsToLine(pid, leader, marker); });
  for (std::size_t i = 0; i < found.size(); ++i) {
    const std::vector<pid_t> children = ChildrenOf(found[i]);
    found.insert(found.end(), children.begin(), children.end());
  }
  return found;
}

}  // namespace ssi::batch
