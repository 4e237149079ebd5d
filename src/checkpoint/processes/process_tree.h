// The processes of a job, as the /proc of its namespaces shows them.
#ifndef SSI_CHECKPOINT_PROCESSES_PROCESS_TREE_H_
#define SSI_CHECKPOINT_PROCESSES_PROCESS_TREE_H_

#include <vector>

#include "base/ids.h"

namespace ssi::checkpoint {

// The first processes of the trees that a job consists of, its very first one
// before all others: children of `guardian`, who takes care of what has
// outlived its parent. Those of the guardian's own session are not the job's.
// None that is still to be reaped.
std::vector<HostPid> JobTreesOf(HostPid guardian);

// `root` and all below it, parents before their children; those that are still
// to be reaped, too. Where `root` is a child of this process, with the other
// trees of the job.
std::vector<HostPid> TreeBelow(HostPid root);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_PROCESS_TREE_H_
