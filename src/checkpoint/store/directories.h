// Folders that are on the disk as a whole, or not there.
#ifndef SSI_CHECKPOINT_STORE_DIRECTORIES_H_
#define SSI_CHECKPOINT_STORE_DIRECTORIES_H_

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace ssi::checkpoint {

// fsync(2) of a file or folder: of a folder, the names in it.
Status SyncPath(const std::string& path);
// Of `directory` and all folders below it, the lowest first.
Status SyncDirectories(const std::string& directory);
// All regular files below `directory`, by their paths below it, in order.
Result<std::vector<std::string>> FilesBelow(const std::string& directory);
// Whether a name that another node has sent stays below the folder for it.
bool IsPathBelow(std::string_view path);
// With all that is in it, also folders that their owner has closed; nothing
// where it is not there.
Status RemoveDirectory(const std::string& directory);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STORE_DIRECTORIES_H_
