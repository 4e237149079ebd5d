// Decides which workers to submit, cancel and release, each with a reason. A
// pure function, which the daemon calls every second.
#ifndef SSI_SLURM_WORKERS_POLICY_H_
#define SSI_SLURM_WORKERS_POLICY_H_

#include <vector>

#include "slurm/workers/demand.h"
#include "slurm/workers/pool.h"

namespace ssi::workers {

// Returns a plan for each pool. Running and queued workers of all pools count
// as supply, and the first pool that can takes the remaining demand.
std::vector<Plan> Decide(const std::vector<const Pool*>& pools, Demand demand);

// The plan of a daemon that stops. Busy workers stay for the next daemon.
Plan DecideAtShutdown(const Pool& pool);

}  // namespace ssi::workers

#endif  // SSI_SLURM_WORKERS_POLICY_H_
