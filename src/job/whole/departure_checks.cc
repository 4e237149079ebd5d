#include "job/whole/departure_checks.h"

#include <signal.h>
#include <sys/stat.h>

#include <algorithm>
#include <numeric>

#include <fmt/ranges.h>

#include "checkpoint/checkpoint.h"
#include "checkpoint/objects/system_v.h"
#include "checkpoint/obstacles.h"
#include "checkpoint/processes/process_facts.h"
#include "checkpoint/processes/process_tree.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/private_memory.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/processes.h"
#include "process/procfs/status_text.h"
#include "process/procfs/threads.h"
#include "process/tracing/shared_tracer.h"

namespace ssi {

std::uint64_t MemoryBelow(HostPid root) {
  auto tree = checkpoint::TreeBelow(root);
  return std::accumulate(tree.begin(), tree.end(), std::uint64_t{0},
                         [](std::uint64_t sum, HostPid pid) {
                           return sum + PrivateMemoryOf(pid);
                         });
}

std::vector<HostPid> LivingOf(HostPid root) {
  auto processes = checkpoint::TreeBelow(root);
  std::erase_if(processes, [](HostPid pid) { return HasExited(pid); });
  return processes;
}

// A stopped job gains nothing from a migration.
Status CheckNoneIsPaused(HostPid root) {
  for (HostPid pid : LivingOf(root)) {
    if (IsGroupStopped(pid)) {
      return Fail(ErrorCode::kRetry,
                  "{} is stopped: the job can migrate once it continues",
                  CommandOf(Raw(pid)));
    }
  }
  return {};
}

// Connections from outside the job would break.
Status CheckNoneIsConnected(HostPid root) {
  SSI_ASSIGN(auto clients, checkpoint::FindClients(LivingOf(root)));
  return clients.empty() ? Status()
                         : Fail(ErrorCode::kRetry,
                                "it has connections from outside, which cannot "
                                "be preserved: {}",
                                fmt::join(clients, ", "));
}

Status CheckLeavesNothingBehind(HostPid root, bool reconnects) {
  if (const auto ids = checkpoint::SegmentsOfJob(LivingOf(root));
      !ids.empty()) {
    return Fail(ErrorCode::kUnsupported,
                "it uses the System V shared memory segment {}, which belongs "
                "to this machine",
                *ids.begin());
  }
  if (reconnects && !checkpoint::CheckForObstacles(root, {})) {
    return Fail(ErrorCode::kRetry,
                "it has outgoing connections, which a migration would break");
  }
  return {};
}

bool WritesNamedFile(HostPid pid) {
  auto files = checkpoint::ReadOpenFiles(pid);
  return files && std::ranges::any_of(*files, [pid](const auto& file) {
           return S_ISREG(file.mode) && !file.deleted &&
                  FdInfo::Read(pid, file.fd).IsWritable();
         });
}

PendingKills PendingKillsBelow(HostPid root) {
  std::uint64_t mask = 0;
  for (const int signal :
       {SIGHUP, SIGINT, SIGQUIT, SIGKILL, SIGUSR1, SIGUSR2, SIGTERM}) {
    mask |= std::uint64_t{1} << (signal - 1);
  }
  PendingKills kills;
  for (const HostPid pid : LivingOf(root)) {
    kills[pid] = StatusNumber(ReadStatus(pid), "ShdPnd", 16).value_or(0) & mask;
  }
  return kills;
}

}  // namespace ssi
