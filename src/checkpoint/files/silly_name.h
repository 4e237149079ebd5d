// Recognizes NFS "silly rename" files. Header-only, since the library preloaded
// into CRIU uses it as well as the file scans.
#ifndef SSI_CHECKPOINT_FILES_SILLY_NAME_H_
#define SSI_CHECKPOINT_FILES_SILLY_NAME_H_

#include <cstring>

namespace ssi::checkpoint {

// Whether `path` has the name that an NFS client gives to a file that is
// unlinked while open: ".nfs" and 24 hexadecimal digits. The file vanishes on
// the last close, so a checkpoint treats it as deleted.
inline bool IsSillyName(const char* path) {
  const char* name = std::strrchr(path, '/');
  return name != nullptr && std::strncmp(name, "/.nfs", 5) == 0 &&
         std::strspn(name + 5, "0123456789abcdef") == 24 && name[29] == '\0';
}

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_SILLY_NAME_H_
