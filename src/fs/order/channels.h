// Tells which shared directories are channels that bypass home.
#ifndef SSI_FS_ORDER_CHANNELS_H_
#define SSI_FS_ORDER_CHANNELS_H_

#include <string>

#include "fs/shared/same_file.h"
#include "fs/shared/shared_directories.h"

namespace ssi {

inline bool IsChannel(const SharedDirectory& directory) {
  return !directory.shows_late && !directory.is_static;
}

// The innermost directory decides.
inline bool IsInChannel(const SharedDirectories& directories,
                        const std::string& path) {
  const SharedDirectory* innermost = nullptr;
  for (const SharedDirectory& directory : directories) {
    if (IsInOrBelow(path, directory.path) &&
        (innermost == nullptr ||
         directory.path.size() > innermost->path.size())) {
      innermost = &directory;
    }
  }
  return innermost != nullptr && IsChannel(*innermost);
}

}  // namespace ssi

#endif  // SSI_FS_ORDER_CHANNELS_H_
