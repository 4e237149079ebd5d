// A pool that serves the queue of ssibatch keeps one job queued behind another.
// If home is lost, even as the last worker ends, that standby job starts and
// takes the queue over. Part of the policy; pure.
#ifndef SSI_SLURM_WORKERS_STANDBY_H_
#define SSI_SLURM_WORKERS_STANDBY_H_

#include "slurm/workers/pool.h"

namespace ssi::workers {

// Whether the job waits for the end of another one of the pool.
bool IsStandby(const Pool& pool, const Job& job);

// Whether one place under --max must stay free for a standby job.
bool LacksStandby(const Pool& pool);

// Makes the plan submit a standby job first, if it should and may.
void PlanStandby(const Pool& pool, Plan& plan);

}  // namespace ssi::workers

#endif  // SSI_SLURM_WORKERS_STANDBY_H_
