#include "node/balancing/home_counters.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <system_error>

#include "base/files.h"
#include "base/path_names.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/status_text.h"

namespace ssi {

namespace {

// Field numbers in /proc/PID/stat; see proc(5).
constexpr std::size_t kFaults = 10;
constexpr std::size_t kChildFaults = 11;
constexpr std::size_t kThreads = 20;

// Page faults of a minimal program.
constexpr std::uint64_t kFaultsOfChild = 100;

std::uint64_t More(std::uint64_t before, std::uint64_t now) {
  return now - std::min(before, now);
}

void ReadTransfers(pid_t pid, HomeCounters& into) {
  const std::string text = ReadProc(HostPid{pid}, "io").value_or("");
  auto field = [&text](std::string_view name) {
    return StatusNumber(text, name).value_or(0);
  };
  into.transfers += field("syscr") + field("syscw");
  into.bytes += field("rchar") + field("wchar");
}

double SharedPartOf(pid_t pid, const std::vector<std::string>& shared) {
  double all = 0;
  double there = 0;
  const auto links =
      shared.empty() ? FdLinks() : FdLinksOf(HostPid{pid}).value_or(FdLinks());
  for (const FdLink& link : links) {
    const std::string& path = link.target;
    if (IsInOrBelow(path, "/dev") || path.starts_with("anon_inode:")) {
      continue;
    }
    ++all;
    there += std::ranges::any_of(shared,
                                 [&path](const auto& directory) {
                                   return IsInOrBelow(path, directory);
                                 })
                 ? 1
                 : 0;
  }
  return all == 0 ? 0 : there / all;
}

// The counter covers only the main thread.
std::uint64_t WaitsOf(pid_t pid) {
  return StatusNumber(ReadStatus(HostPid{pid}), "voluntary_ctxt_switches")
      .value_or(0);
}

// Returns the most recently allocated pid or tid, or 0 if unknown.
std::uint64_t LastPid() {
  auto text = ReadFile("/proc/loadavg");
  auto at = text ? text->rfind(' ') : std::string::npos;
  return at == std::string::npos
             ? 0
             : std::strtoull(text->c_str() + at, nullptr, 10);
}

}  // namespace

int NiceOf(pid_t pid) {
  constexpr std::size_t kNice = 19;
  auto stat = StatFields::Read(HostPid{pid});
  return stat ? static_cast<int>(stat->Number(kNice).value_or(0)) : 0;
}

HomeCounters HomeCounters::Read(pid_t pid,
                                const std::vector<std::string>& shared) {
  HomeCounters made;
  auto stat = StatFields::Read(HostPid{pid});
  if (!stat) {
    return made;
  }
  auto number = [&stat](std::size_t field) {
    return stat->Unsigned(field).value_or(0);
  };
  made.system = stat->system_time();
  made.cpu = stat->user_time() + made.system;
  made.faults = number(kFaults);
  made.child_faults = number(kChildFaults);
  made.waits = number(kThreads) == 1 ? WaitsOf(pid) : 0;
  made.pids = LastPid();
  ReadTransfers(pid, made);
  made.shared = SharedPartOf(pid, shared);
  return made;
}

balancer::HomeCounts Since(const HomeCounters& before, const HomeCounters& now,
                           Nanos time, std::uint64_t children) {
  balancer::HomeCounts did;
  did.time = time;
  did.cpu = std::max(Nanos(0), now.cpu - before.cpu);
  did.system = std::max(Nanos(0), now.system - before.system);
  did.waits = More(before.waits, now.waits);
  did.faults = More(before.faults, now.faults);
  did.children = children;
  std::uint64_t of_children = More(before.child_faults, now.child_faults);
  if (of_children == 0) {
    const double home = 1 - now.shared;
    auto part = [home](std::uint64_t count) {
      return static_cast<std::uint64_t>(home * static_cast<double>(count));
    };
    did.transfers = part(More(before.transfers, now.transfers));
    did.bytes = part(More(before.bytes, now.bytes));
    return did;
  }
  // The I/O of this interval was mostly the children's, so it is ignored. One
  // large child faults as often as hundreds of small ones, so cap the estimate
  // at the number of pids allocated, unless pids have wrapped around.
  std::uint64_t ended = (of_children + kFaultsOfChild - 1) / kFaultsOfChild;
  if (before.pids != 0 && now.pids >= before.pids) {
    ended = std::min(ended, std::max<std::uint64_t>(1, now.pids - before.pids));
  }
  did.children = std::max(did.children, ended);
  return did;
}

}  // namespace ssi
