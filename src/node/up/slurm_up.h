// Implements `ssictl up` and `ssictl down` in a Slurm allocation, using srun
// instead of ssh. Called by batch_job.cc.
#ifndef SSI_NODE_UP_SLURM_UP_H_
#define SSI_NODE_UP_SLURM_UP_H_

#include "base/result.h"
#include "node/up/allocation.h"
#include "node/up/cluster_down.h"
#include "node/up/cluster_up.h"
#include "node/up/report.h"

namespace ssi::up {

// Forms a cluster of the job's machines, or starts its missing nodes. Home is
// this machine: the job's first node, or the submit host under salloc. Returns
// true if all are up. Failures go to `report`.
Result<bool> BringUpInSlurm(const Allocation& allocation,
                            const UpOptions& options, Report& report);

// Makes each ssid leave the cluster, home's last.
Result<bool> BringDownInSlurm(const Allocation& allocation,
                              const DownOptions& options, Report& report);

}  // namespace ssi::up

#endif  // SSI_NODE_UP_SLURM_UP_H_
