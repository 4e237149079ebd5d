#include "deputy/visit_children.h"

#include "process/procfs/stat_fields.h"
#include "process/procfs/threads.h"

namespace ssi {

bool RunsParentsProgram(HostPid pid) {
  constexpr std::uint64_t kForkNoExec = 0x40;  // include/linux/sched.h
  const auto stat = StatFields::Read(pid);
  return stat && stat->HasFlag(kForkNoExec) && !HasExited(LivingThread(pid));
}

std::vector<HostPid> VisitChildren::TakeNew(HostPid parent) {
  std::vector<HostPid> children;
  if (!known_) {
    return children;
  }
  for (const pid_t child : ChildrenOf(Raw(parent))) {
    if (known_->insert(child).second && RunsParentsProgram(HostPid{child})) {
      children.push_back(HostPid{child});
    }
  }
  return children;
}

}  // namespace ssi
