// Converts a pool into the message that ssictl, ssirun and the monitors show.
#ifndef SSI_SLURM_WORKERS_DESCRIBE_H_
#define SSI_SLURM_WORKERS_DESCRIBE_H_

#include "proto/control.pb.h"
#include "slurm/workers/pool.h"

namespace ssi::workers {

// Omits the log.
wire::WorkerPool Describe(const Pool& pool);

}  // namespace ssi::workers

#endif  // SSI_SLURM_WORKERS_DESCRIBE_H_
