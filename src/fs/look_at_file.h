#ifndef SSI_FS_LOOK_AT_FILE_H_
#define SSI_FS_LOOK_AT_FILE_H_

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi {

struct FileLook {
  dev_t file_system = 0;    // st_dev
  std::uint64_t mount = 0;  // one of this node's mounts of it
  std::uint64_t inode = 0;
  mode_t mode = 0;
  uid_t owner = 0;
  dev_t device = 0;  // of a device file
  std::uint64_t size = 0;
  std::int64_t modified_at = 0;  // ns
  std::int64_t changed_at = 0;
};

// What the name leads to, also over a symbolic link. A folder that is mounted
// when it is needed gets mounted.
Result<FileLook> LookAtFile(const std::string& path);
Result<FileLook> LookAtFile(int fd);

// Whether the file is a program or a shared library.
bool IsElf(const UniqueFd& file);

// Whether somebody has it open to write, also by a mapping only; nothing where
// that cannot be seen. `file` is open to read.
std::optional<bool> IsOpenToWrite(const UniqueFd& file);

// What a symbolic link says, such as those in /proc; "" where there is none.
std::string TargetOf(const std::string& link);

}  // namespace ssi

#endif  // SSI_FS_LOOK_AT_FILE_H_
