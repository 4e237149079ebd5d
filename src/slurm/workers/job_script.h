// The batch script that starts a pool's worker. Administrators can read batch
// scripts, so it holds no secret.
#ifndef SSI_SLURM_WORKERS_JOB_SCRIPT_H_
#define SSI_SLURM_WORKERS_JOB_SCRIPT_H_

#include <string>
#include <vector>

#include "slurm/workers/pool.pb.h"

namespace ssi::workers {

// `directory` is the worker directory.
std::string JobScript(const Settings& settings, const std::string& directory);
// Returns a script that runs ssictl with `arguments` where a worker would run.
std::string SsictlScript(const Settings& settings, const std::string& directory,
                         const std::vector<std::string>& arguments);

}  // namespace ssi::workers

#endif  // SSI_SLURM_WORKERS_JOB_SCRIPT_H_
