// Reads the sbatch(1) options and SBATCH_* variables that matter to a pool, and
// rejects those that would defeat its own. sbatch judges all others.
#ifndef SSI_SLURM_WORKERS_SLURM_OPTIONS_H_
#define SSI_SLURM_WORKERS_SLURM_OPTIONS_H_

#include "slurm/options.h"

namespace ssi::workers {

Result<slurm::Options> ReadPoolOptions(const slurm::Words& words,
                                       const slurm::Words& environment);

}  // namespace ssi::workers

#endif  // SSI_SLURM_WORKERS_SLURM_OPTIONS_H_
