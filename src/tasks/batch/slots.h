// Computes the number of job slots in the cluster from the daemon's node list.
// It is the default limit on parallel jobs.
#ifndef SSI_TASKS_BATCH_SLOTS_H_
#define SSI_TASKS_BATCH_SLOTS_H_

#include <cstddef>
#include <string>

#include "proto/control.pb.h"

namespace ssi::batch {

// Counts one slot per CPU of this node (the first of `nodes`) and of each other
// node that is up and accepts guests. If `on` is set, counts only that node.
// Otherwise a login node counts only if it keeps its jobs, or if no other node
// is open. A slot takes `cpus_each` CPUs of one node. Returns at least 1.
std::size_t SlotsOf(const wire::NodesResponse& nodes, const std::string& on,
                    std::size_t cpus_each = 1);

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_SLOTS_H_
