#include "node/balancing/home_affinity.h"

#include <algorithm>
#include <utility>

#include "base/cpus.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/threads.h"

namespace ssi {

namespace {

template <typename Each>
void EachThread(pid_t pid, const Each& each) {
  auto threads = ThreadsOf(HostPid{pid});
  for (HostPid thread : threads.value_or(std::vector<HostPid>())) {
    each(Raw(thread));
  }
}

}  // namespace

void HomeAffinity::Look(const wire::ProcessesResponse& processes) {
  if (!needed_) {
    return;
  }
  bool spread =
      std::ranges::any_of(processes.processes(), [](const auto& process) {
        return !process.guest() && process.where() != process.home();
      });
  if (!spread) {
    for (const auto& [pid, cpus] : std::exchange(before_, {})) {
      EachThread(pid, [&cpus](pid_t thread) { SetCpus(thread, cpus); });
    }
    return;
  }
  std::map<pid_t, Cpus> before;
  for (const auto& process : processes.processes()) {
    pid_t pid = process.pid();
    if (process.guest() || process.where() != process.home()) {
      continue;
    }
    // A child may already have inherited its parent's restricted affinity.
    auto known = before_.find(pid);
    auto parent = before.find(ParentOf(HostPid{pid}));
    before[pid] = known != before_.end()   ? known->second
                  : parent != before.end() ? parent->second
                                           : CpusOf(pid);
    EachThread(pid, [this](pid_t thread) { PinTo(thread, share_); });
  }
  before_ = std::move(before);
}

}  // namespace ssi
