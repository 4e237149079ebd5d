// Enumerates a job's processes through the /proc of its pid namespace. Used by
// the checkpoint code and its callers in src/job/whole.
#ifndef SSI_CHECKPOINT_PROCESSES_PROCESS_TREE_H_
#define SSI_CHECKPOINT_PROCESSES_PROCESS_TREE_H_

#include <vector>

#include "base/ids.h"

namespace ssi::checkpoint {

// The process name of a fork snapshot (fork_snapshot_code.S). It is a child of
// the namespace's init, which for a direct task is the subreaper too.
inline constexpr const char* kSnapshotName = "ssi-keeper";

// Returns the roots of the job's process trees, oldest first. They are the
// children of `guardian`, the job's subreaper, except for zombies and processes
// in the subreaper's own session, and fork snapshots.
std::vector<HostPid> JobTreesOf(HostPid guardian);

// Returns `root` and its descendants, including zombies, parents first. If
// `root` is a child of this process, includes the job's other trees.
std::vector<HostPid> TreeBelow(HostPid root);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_PROCESS_TREE_H_
