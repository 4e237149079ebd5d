// Tells which shared directories are channels that bypass home.
#ifndef SSI_FS_ORDER_CHANNELS_H_
#define SSI_FS_ORDER_CHANNELS_H_

#include <string>

#include "fs/file_state.h"
#include "fs/shared/shared_directories.h"

namespace ssi {

inline bool IsChannel(const SharedDirectory& directory) {
  return !directory.shows_late && !directory.is_static;
}

inline Area AreaOf(const SharedDirectory& directory) {
  if (directory.IsInMount()) {
    return Area::kMount;
  }
  return IsChannel(directory) ? Area::kChannel : Area::kStatic;
}

// The innermost directory decides.
inline Area AreaOf(const SharedDirectories& directories,
                   const std::string& path) {
  const SharedDirectory* innermost = InnermostDirectory(directories, path);
  return innermost != nullptr ? AreaOf(*innermost) : Area::kNone;
}

inline bool IsInChannel(const SharedDirectories& directories,
                        const std::string& path) {
  const Area area = AreaOf(directories, path);
  return area == Area::kChannel || area == Area::kMount;
}

}  // namespace ssi

#endif  // SSI_FS_ORDER_CHANNELS_H_
