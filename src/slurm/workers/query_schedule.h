// Decides when a pool reads the batch system's queue. It may do so once a
// minute, and only a query frees a place under --max, so the query is saved for
// the moment after a worker's exit.
#ifndef SSI_SLURM_WORKERS_QUERY_SCHEDULE_H_
#define SSI_SLURM_WORKERS_QUERY_SCHEDULE_H_

#include "slurm/workers/pool.h"

namespace ssi::workers {

inline constexpr double kQueryInterval = 60;

bool IsQueryDue(const Pool& pool);

}  // namespace ssi::workers

#endif  // SSI_SLURM_WORKERS_QUERY_SCHEDULE_H_
