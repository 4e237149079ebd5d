#include "checkpoint/processes/process_tree.h"

#include <unistd.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "base/clock.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/threads.h"

namespace ssi::checkpoint {

namespace {

std::multimap<pid_t, HostPid> AllByParent() {
  std::multimap<pid_t, HostPid> all;
  for (const HostPid pid : AllProcesses()) {
    all.emplace(ParentOf(pid), pid);
  }
  return all;
}

}  // namespace

std::vector<HostPid> JobTreesOf(HostPid guardian) {
  const pid_t session = ::getsid(Raw(guardian));
  std::vector<std::pair<Nanos, HostPid>> trees;
  auto all = AllByParent();
  auto [begin, end] = all.equal_range(Raw(guardian));
  for (auto at = begin; at != end; ++at) {
    auto stat = StatFields::Read(at->second);
    // In this order: getsid(2) fails for a helper that has just been reaped.
    if (stat && stat->name() != kSnapshotName &&
        ::getsid(Raw(at->second)) != session && !HasExited(at->second)) {
      trees.emplace_back(stat->started().value_or(Nanos(0)), at->second);
    }
  }
  std::sort(trees.begin(), trees.end());
  std::vector<HostPid> roots;
  std::transform(trees.begin(), trees.end(), std::back_inserter(roots),
                 [](const auto& tree) { return tree.second; });
  return roots;
}

std::vector<HostPid> TreeBelow(HostPid root) {
  auto all = AllByParent();
  std::vector<HostPid> tree = {root};
  if (ParentOf(root) == ::getpid()) {
    std::vector<HostPid> trees = JobTreesOf(HostPid{::getpid()});
    std::remove_copy(trees.begin(), trees.end(), std::back_inserter(tree),
                     root);
  }
  for (std::size_t i = 0; i < tree.size(); ++i) {
    auto [begin, end] = all.equal_range(Raw(tree[i]));
    std::transform(begin, end, std::back_inserter(tree),
                   [](const auto& entry) { return entry.second; });
  }
  return tree;
}

}  // namespace ssi::checkpoint
