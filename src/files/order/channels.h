// Tells which shared directories are channels that bypass home.
#ifndef SSI_FILES_ORDER_CHANNELS_H_
#define SSI_FILES_ORDER_CHANNELS_H_

#include <string>

#include "fs/same_file.h"
#include "fs/shared_directories.h"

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

#endif  // SSI_FILES_ORDER_CHANNELS_H_
