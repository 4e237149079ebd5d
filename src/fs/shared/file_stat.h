// Small helpers that query a file: metadata (statx(2)), ELF magic, open writers
// (F_SETLEASE) and link targets. Used throughout the file, stand-in and
// checkpoint code.
#ifndef SSI_FS_SHARED_FILE_STAT_H_
#define SSI_FS_SHARED_FILE_STAT_H_

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi {

struct FileStat {
  dev_t file_system = 0;    // st_dev
  std::uint64_t mount = 0;  // mount id on this node
  std::uint64_t inode = 0;
  mode_t mode = 0;
  uid_t owner = 0;
  dev_t device = 0;  // st_rdev
  std::uint64_t size = 0;
  std::int64_t modified_at = 0;  // ns
  std::int64_t changed_at = 0;
};

// Returns a file's metadata. Follows symbolic links and triggers automounts.
Result<FileStat> StatFile(const std::string& path);
Result<FileStat> StatFile(int fd);

// Whether the file is a program or a shared library.
bool IsElf(const UniqueFd& file);

// Whether any process has the file open for writing, even if only through a
// mapping; nullopt if that cannot be determined. `file` must be open read-only.
std::optional<bool> IsOpenToWrite(const UniqueFd& file);

// Returns the target of a symbolic link, such as one in /proc, or "" on error.
std::string TargetOf(const std::string& link);

}  // namespace ssi

#endif  // SSI_FS_SHARED_FILE_STAT_H_
