// CRIU restores a deleted file or directory that the job has open, a "ghost",
// by creating it at or beside its old path and deleting it again. This keeps
// ghosts clear of whatever is there by now. Used by RestoreJob.
#ifndef SSI_CHECKPOINT_CRIU_GHOST_FILES_H_
#define SSI_CHECKPOINT_CRIU_GHOST_FILES_H_

#include <filesystem>
#include <string>
#include <vector>

#include "base/result.h"

namespace ssi::checkpoint {

// The directories that CRIU will create and may leave behind, deepest first.
using GhostDirectories = std::vector<std::filesystem::path>;

// Gives the ghosts in the decompressed `images` temporary names that derive
// from `owner`, and removes the ghost files of an interrupted restore. No two
// restores with the same `owner` may run at once. Call before AdaptImages,
// which drops the files' types.
Result<GhostDirectories> PlaceGhosts(const std::string& images,
                                     const std::string& owner);

// Call when CRIU has ended, whether or not it succeeded.
void RemoveGhostDirectories(const GhostDirectories& directories);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_GHOST_FILES_H_
