#ifndef SSI_CHECKPOINT_FILES_OPEN_PATHS_H_
#define SSI_CHECKPOINT_FILES_OPEN_PATHS_H_

#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// The directories, named pipes and written files that criu opens by name at a
// restart, wherever they are.

// Those that it would fail to open: a line each. `restored` are about to be put
// back.
std::vector<std::string> UnreachablePaths(
    const Manifest& manifest, const std::set<std::string>& restored);

// Creates the directories and named pipes that are missing, and returns their
// paths.
Result<std::vector<std::string>> RecreateOpenPaths(const Manifest& manifest);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_OPEN_PATHS_H_
