#include "checkpoint/processes/zombie_status.h"

#include <signal.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <set>

#include "checkpoint/processes/held_process.h"
#include "checkpoint/processes/process_tree.h"
#include "checkpoint/processes/stopped_job.h"
#include "process/memory/memory.h"
#include "process/procfs/stat_fields.h"

namespace ssi::checkpoint {

namespace {

bool HidesExitStatus(HostPid process) {
  constexpr std::size_t kExitCode = 52;
  auto stat = StatFields::Read(process);
  return stat && stat->state() == 'Z' && stat->Number(kExitCode) == 0;
}

// This is also asked while the job runs, when the zombie may be reaped at any
// time. IsStoppedOrGone is true of a process that is gone, so the parent is
// read again.
bool HasStoppedParent(HostPid zombie, HostPid guardian) {
  const pid_t parent = ParentOf(zombie);
  return parent != 0 && HostPid{parent} != guardian &&
         IsStoppedOrGone(HostPid{parent}) && ParentOf(zombie) == parent;
}

// Returns the wait status; also 0 if not all threads have exited yet.
Result<int> AskParentOf(HostPid process) {
  const HostPid parent{ParentOf(process)};
  SSI_ASSIGN(auto held, HeldProcess::Hold(parent));
  const siginfo_t none{};
  SSI_ASSIGN(RemoteAddr at, held->Place(std::as_bytes(std::span(&none, 1))));
  SSI_TRY(
      held->calls().MustCall("waitid", SYS_waitid,
                             {P_PID, static_cast<std::uint64_t>(Raw(process)),
                              Raw(at), WEXITED | WNOHANG | WNOWAIT, 0}));
  SSI_ASSIGN(auto end, ReadObject<siginfo_t>(parent, at));
  switch (end.si_code) {
    case CLD_EXITED:
      return W_EXITCODE(end.si_status, 0);
    case CLD_KILLED:
      return end.si_status;
    case CLD_DUMPED:
      return end.si_status | WCOREFLAG;
    default:
      return 0;
  }
}

}  // namespace

Result<std::map<HostPid, int>> HiddenExitStatuses(HostPid guardian) {
  std::map<HostPid, int> ends;
  std::set<HostPid> seen;
  for (HostPid root : JobTreesOf(guardian)) {
    for (HostPid pid : TreeBelow(root)) {
      if (seen.insert(pid).second && HidesExitStatus(pid) &&
          HasStoppedParent(pid, guardian)) {
        SSI_ASSIGN(const int end, AskParentOf(pid));
        if (end != 0) {
          ends.emplace(pid, end);
        }
      }
    }
  }
  return ends;
}

}  // namespace ssi::checkpoint
