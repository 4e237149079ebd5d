#include "deputy/visit_children.h"

#include <linux/kcmp.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "process/procfs/stat_fields.h"
#include "process/procfs/threads.h"

namespace ssi {

namespace {

// As after vfork(2) or posix_spawn(3): the child is about to execute a program.
bool BorrowsAddressSpace(HostPid parent, pid_t child) {
  return ::syscall(SYS_kcmp, Raw(parent), child, KCMP_VM, 0, 0) == 0;
}

}  // namespace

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
    if (known_->insert(child).second && !BorrowsAddressSpace(parent, child) &&
        RunsParentsProgram(HostPid{child})) {
      children.push_back(HostPid{child});
    }
  }
  return children;
}

}  // namespace ssi
