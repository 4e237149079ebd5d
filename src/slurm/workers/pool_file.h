// The files in which worker pools outlive their daemon
// (docs/reference/stored-files.md). The daemon writes them; `ssictl workers`
// reads them too.
#ifndef SSI_SLURM_WORKERS_POOL_FILE_H_
#define SSI_SLURM_WORKERS_POOL_FILE_H_

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "slurm/workers/pool.pb.h"

namespace ssi::workers {

std::string FormatPool(const PoolRecord& record);
// Ignores unknown fields. Fails with kUnsupported for a later format version.
Result<PoolRecord> ParsePool(std::string_view text);

// The directory with the pools of all hosts, below a state directory.
inline std::string PoolsDirectory(const std::string& state) {
  return state + "/pools";
}
std::string PoolPath(const std::string& directory, const std::string& tag);
std::string PoolLeasePath(const std::string& directory, const std::string& tag);
Result<PoolRecord> ReadPool(const std::string& path);
Status WritePool(const std::string& directory, const PoolRecord& record);

struct StoredPools {
  std::vector<PoolRecord> pools;    // oldest first
  std::vector<std::string> errors;  // one for each unreadable file
  std::map<std::string, std::string> directories;  // by tag
};
StoredPools LoadPools(const std::vector<std::string>& state_dirs);

// Whether both submit the same kind of job.
bool HaveSameJobs(const Settings& one, const Settings& other);
// Whether adding `added` means the pool `existing`, rather than a new one.
bool NamesPool(const Settings& added, const Settings& existing);

}  // namespace ssi::workers

#endif  // SSI_SLURM_WORKERS_POOL_FILE_H_
