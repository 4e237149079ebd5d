// The files in which worker pools outlive their daemon (docs/pool-file.md).
// The daemon writes them; `ssictl workers` reads them too.
#ifndef SSI_WORKERS_POOL_FILE_H_
#define SSI_WORKERS_POOL_FILE_H_

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "workers/pool.pb.h"

namespace ssi::workers {

std::string FormatPool(const PoolRecord& record);
// Ignores unknown fields. Fails with kUnsupported for a later format version.
Result<PoolRecord> ParsePool(std::string_view text);

// The directory with the pools of all hosts.
Result<std::string> PoolsDirectory();
std::string PoolPath(const std::string& directory, const std::string& tag);

struct StoredPools {
  std::vector<PoolRecord> pools;    // oldest first
  std::vector<std::string> errors;  // one for each unreadable file
};
StoredPools LoadPools(const std::string& directory);

// Whether both submit the same kind of job.
bool HaveSameJobs(const Settings& one, const Settings& other);
// Whether adding `added` means the pool `existing`, rather than a new one.
bool NamesPool(const Settings& added, const Settings& existing);

}  // namespace ssi::workers

#endif  // SSI_WORKERS_POOL_FILE_H_
