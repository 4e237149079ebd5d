// Reopens on the remote node the shared files and devices that a process has
// open at home. Used when the process arrives and after a forwarded open. These
// functions are thread-safe and may block on a file server.
#ifndef SSI_FS_AWAY_OPEN_LOCALLY_H_
#define SSI_FS_AWAY_OPEN_LOCALLY_H_

#include <span>
#include <vector>

#include "fs/file_table.h"
#include "fs/shared/shared_directories.h"
#include "process/image.h"

namespace ssi {

// Opens `file` at its offset. Returns null on failure and for cached files.
FileTable::Opened OpenLocally(const SharedDirectories& directories,
                              const SharedFile& file);
// Opens all files. If that takes more than a second, every result is null.
std::vector<FileTable::Opened> OpenAllLocally(
    const SharedDirectories& directories, std::span<const SharedFile> files);
// Seeks an already opened file to the offset of `file`.
FileTable::Opened AtPosition(Result<UniqueFd> opened, const SharedFile& file);

}  // namespace ssi

#endif  // SSI_FS_AWAY_OPEN_LOCALLY_H_
