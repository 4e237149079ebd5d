// Parser for /proc/PID/fdinfo/N (proc_pid_fdinfo(5)), which describes an open
// file without accessing it, so it never waits for a file server. Used by
// src/fs, checkpoints and the checks before a migration.
#ifndef SSI_PROCESS_PROCFS_FD_INFO_H_
#define SSI_PROCESS_PROCFS_FD_INFO_H_

#include <fcntl.h>

#include <cstdint>
#include <optional>
#include <string>

#include "base/ids.h"

namespace ssi {

// The default describes an fd that is not open, and so allows no access.
struct FdInfo {
  static FdInfo Read(HostPid pid, int fd);
  static FdInfo ReadOwn(int fd);
  static FdInfo Parse(std::string text);

  [[nodiscard]] bool IsOpen() const { return !text.empty(); }
  [[nodiscard]] bool IsReadable() const {
    return (flags & O_PATH) == 0 && (flags & O_ACCMODE) != O_WRONLY;
  }
  [[nodiscard]] bool IsWritable() const {
    return (flags & O_PATH) == 0 && (flags & O_ACCMODE) != O_RDONLY;
  }
  // A lease counts as a lock.
  [[nodiscard]] bool HasLock() const { return text.contains("\nlock:"); }
  [[nodiscard]] bool HasLease() const { return text.contains(": LEASE "); }

  int flags = O_PATH;
  std::int64_t position = 0;
  std::uint64_t mount = 0;
  std::optional<std::uint64_t> inode;  // since Linux 5.14
  std::string text;  // for the lines of special files (status_text.h)
};

}  // namespace ssi

#endif  // SSI_PROCESS_PROCFS_FD_INFO_H_
