// What home has open, opened on this node, too. These may wait for a file
// server, in any thread.
#ifndef SSI_FILES_AWAY_OPEN_HERE_H_
#define SSI_FILES_AWAY_OPEN_HERE_H_

#include <span>
#include <vector>

#include "files/file_table.h"
#include "fs/shared_directories.h"
#include "process/image.h"

namespace ssi {

// At its position. Null where that fails, and for what home lends.
FileTable::Opened OpenHere(const SharedDirectories& directories,
                           const SharedFile& file);
// Within a second, or none of them.
std::vector<FileTable::Opened> OpenAllHere(const SharedDirectories& directories,
                                           std::span<const SharedFile> files);
// One that has been opened otherwise, put at the position of `file`.
FileTable::Opened AtPosition(Result<UniqueFd> opened, const SharedFile& file);

}  // namespace ssi

#endif  // SSI_FILES_AWAY_OPEN_HERE_H_
