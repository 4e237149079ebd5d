// Helpers to fsync(2), list and remove directory trees. Used by the checkpoint
// store and by the code that copies or cleans up a job's directories.
#ifndef SSI_CHECKPOINT_STORE_DIRECTORIES_H_
#define SSI_CHECKPOINT_STORE_DIRECTORIES_H_

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace ssi::checkpoint {

// Calls fsync(2) on a file or directory; for a directory this syncs its
// entries.
Status SyncPath(const std::string& path);
// Sends the file's dirty pages to its server, if any, and returns the error
// that close(2) would. That is where NFS reports a full disk or quota.
Status FlushFile(int fd);
// Syncs `directory` and its subdirectories, deepest first.
Status SyncDirectories(const std::string& directory);
Result<std::vector<std::string>> NamesIn(const std::string& directory);
// Returns the sorted relative paths of all regular files under `directory`.
Result<std::vector<std::string>> FilesBelow(const std::string& directory);
// Whether `path`, received from another node, is relative and cannot escape its
// directory.
bool IsPathBelow(std::string_view path);
// Removes a tree, including directories that lack owner permissions. Succeeds
// if it does not exist.
Status RemoveDirectory(const std::string& directory);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STORE_DIRECTORIES_H_
