// Tells ssi's entries in a checkpoint directory (store.h) from the user's, who
// may keep other data there. Used by Store, and by the relay to locate it.
#ifndef SSI_CHECKPOINT_STORE_LAYOUT_H_
#define SSI_CHECKPOINT_STORE_LAYOUT_H_

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace ssi::checkpoint {

inline constexpr const char* kProgramsName = "kept";

// Returns the directory that holds the checkpoints for the user's `directory`.
std::string FindStore(const std::string& directory);
// Likewise for a new job that writes to `job_directories`. It gets a hidden
// subdirectory if ssi's names could collide with the user's.
std::string ChooseStore(const std::string& directory,
                        const std::vector<std::string>& job_directories);

// Whether `path` is a checkpoint, possibly a damaged one.
bool IsCheckpoint(const std::string& path);
// Returns the numbers of the checkpoints in `store`, newest last.
Result<std::vector<unsigned>> CheckpointsIn(const std::string& store);
// Files that the user has added to the checkpoint's directory stay in place.
Status RemoveCheckpoint(const std::string& store, unsigned number);

// Returns a path for temporary data, which RemoveLeftovers recognizes.
std::string TemporaryPath(const std::string& store, unsigned number,
                          std::string_view purpose);
// Removes the temporary data of killed processes.
Status RemoveLeftovers(const std::string& store);

// A job is finished if it has exited with status 0. Its checkpoints are then no
// longer needed.
bool IsJobFinished(const std::string& store);
void MarkJobFinished(const std::string& store);
void MarkJobUnfinished(const std::string& store);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STORE_LAYOUT_H_
