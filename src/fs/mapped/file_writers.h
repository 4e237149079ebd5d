// Finds out whether a process can write to a mapped file, with a lease
// (fcntl(2)) or by scanning /proc. Used by FileVersions and StandIn.
#ifndef SSI_FS_MAPPED_FILE_WRITERS_H_
#define SSI_FS_MAPPED_FILE_WRITERS_H_

#include <string>

#include "base/unique_fd.h"

namespace ssi {

// A store through a shared mapping raises no inotify event and need not change
// the timestamps, so a writer is recognizable only by having the file open.

// Whether the path belongs to the operating system, whose files are replaced by
// rename or are caches.
bool IsSystemPath(const std::string& path);

// Whether a process of this node may have `file` open or mapped for writing. On
// a network file system and for another user's file, only this user's processes
// are found.
bool HasWriters(const UniqueFd& file);
// The scan of this user's processes alone.
bool AnyProcessWritesTo(const std::string& path);

}  // namespace ssi

#endif  // SSI_FS_MAPPED_FILE_WRITERS_H_
