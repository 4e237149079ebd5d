#ifndef SSI_CHECKPOINT_FILES_SILLY_NAME_H_
#define SSI_CHECKPOINT_FILES_SILLY_NAME_H_

#include <cstring>

namespace ssi::checkpoint {

// Whether `path` is what an NFS client renames a file to that is removed while
// it is open: ".nfs" and 24 hexadecimal digits. It vanishes with the last
// descriptor, so a checkpoint treats the file as removed.
inline bool IsSillyName(const char* path) {
  const char* name = std::strrchr(path, '/');
  return name != nullptr && std::strncmp(name, "/.nfs", 5) == 0 &&
         std::strspn(name + 5, "0123456789abcdef") == 24 && name[29] == '\0';
}

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_SILLY_NAME_H_
