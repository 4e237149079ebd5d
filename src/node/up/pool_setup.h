// The part of `ssictl workers` that precedes a request: checks a new pool,
// copies the programs for its workers, and starts the local ssid.
#ifndef SSI_NODE_UP_POOL_SETUP_H_
#define SSI_NODE_UP_POOL_SETUP_H_

#include <string>

#include "base/result.h"
#include "node/up/report.h"
#include "slurm/workers/pool.pb.h"

namespace ssi::up {

// Sets the environment, and the batch system and directory unless given.
Status FillPoolDefaults(workers::Settings& settings);

// Copies ssi and `criu` below the settings' directory, for nodes that lack
// them, and notes where they are.
Status SharePrograms(workers::Settings& settings, const std::string& criu);

// Checks the user's `settings`, and fills in the other fields. `criu` is the
// path of this machine's CRIU, if any. Returns a warning, or "".
Result<std::string> PreparePool(workers::Settings& settings,
                                const std::string& criu);

// Makes a pool of another host this one's if its owner is gone, and otherwise
// fails with the owner's name. May wait for the pool's lease to expire.
Status TakePoolOver(const std::string& directory, workers::PoolRecord& pool,
                    Report& report);

// Starts ssid unless it runs, such that `ssictl down` stops it. It gets those
// of the workers' options that concern the whole cluster.
Status EnsurePoolHome(const workers::Settings& settings, Report& report);

}  // namespace ssi::up

#endif  // SSI_NODE_UP_POOL_SETUP_H_
