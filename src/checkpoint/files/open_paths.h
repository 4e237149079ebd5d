// Checks and recreates the directories, FIFOs and writable files that CRIU
// reopens by path at a restart, including those outside the watched
// directories. Called by the relay (checkpoint/restart/file_plan.h).
#ifndef SSI_CHECKPOINT_FILES_OPEN_PATHS_H_
#define SSI_CHECKPOINT_FILES_OPEN_PATHS_H_

#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// Returns a message for each path that CRIU would fail to open. Skips the paths
// in `restored`, which are about to be rolled back.
std::vector<std::string> UnreachablePaths(
    const Manifest& manifest, const std::set<std::string>& restored);

// Creates the directories and named pipes that are missing, and returns their
// paths.
Result<std::vector<std::string>> RecreateOpenPaths(const Manifest& manifest);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_OPEN_PATHS_H_
