// Tracks the files that a direct task has written on its node's own disks,
// outside its private directories. Checkpoints do not have them, so the task
// must not resume where they are missing.
#ifndef SSI_CHECKPOINT_FILES_LOCAL_FILES_H_
#define SSI_CHECKPOINT_FILES_LOCAL_FILES_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "checkpoint/manifest.h"

namespace ssi::checkpoint {

// Whether `path`, which must exist, is on a local file system other than that
// of the working directory.
bool IsOnOtherLocalDisk(const std::string& path);

// Adds those of `written` that are local and have changed `since` (in ns), and
// drops the files that are gone. Keeps a bounded number.
void UpdateLocalFiles(const std::set<std::string>& written, std::int64_t since,
                      TaskState& task);

// With `same_inodes`, another file of the same name counts as missing too.
std::vector<std::string> MissingLocalFiles(const Manifest& manifest,
                                           bool same_inodes);
// Returns those that were missing.
Result<std::vector<std::string>> RecreateLocalDirectories(
    const Manifest& manifest);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_LOCAL_FILES_H_
