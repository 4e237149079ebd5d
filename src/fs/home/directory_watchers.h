// Detects inotify watches in shared directories by scanning /proc/PID/fdinfo.
// HomeFiles calls it before a migration, and disables DFSA for the process if
// there may be any.
#ifndef SSI_FS_HOME_DIRECTORY_WATCHERS_H_
#define SSI_FS_HOME_DIRECTORY_WATCHERS_H_

#include "fs/shared/shared_directories.h"

namespace ssi {

// Whether one of this user's processes may have an inotify watch inside
// `directories`. The watcher would miss changes made on another node, and a
// node on the same kernel would send it a close event at every migration.
//
// The kernel shows only a watch's inode number, so the directories are searched
// for it. If they are too large for that, any watch on their file system
// counts. Takes at most a second.
bool AreWatched(const SharedDirectories& directories);

// Returns a line with the device and inode of each watch that this process
// sees.
std::string ListWatches();

}  // namespace ssi

#endif  // SSI_FS_HOME_DIRECTORY_WATCHERS_H_
