#include "node/adopting/process_origin.h"

#include <signal.h>

#include <algorithm>
#include <cerrno>

#include "process/procfs/processes.h"
#include "process/procfs/stat_fields.h"

namespace ssi {

ProcessOrigin ClassifyProcess(pid_t pid, const std::vector<pid_t>& heads) {
  using Kind = ProcessOrigin::Kind;
  constexpr int kDeepest = 1000;
  constexpr std::uint64_t kKernelThread = 0x0020'0000;  // PF_KTHREAD
  for (int i = 0; i < kDeepest && pid > 1; ++i) {
    auto stat = StatFields::ReadThread(HostPid{pid});
    if (stat && (stat->name() == kSupervisorName ||
                 std::ranges::contains(heads, pid))) {
      return {Kind::kJob, pid};
    }
    // With hidepid, /proc lacks ancestors such as sshd, though they exist.
    if (!stat && i > 0 && (::kill(pid, 0) == 0 || errno == EPERM)) {
      return {};
    }
    if (!stat || stat->HasFlag(kKernelThread) || IsOurName(stat->name())) {
      return {Kind::kSsi};  // an exited process causes no load
    }
    pid = stat->parent();
  }
  return {};
}

}  // namespace ssi
