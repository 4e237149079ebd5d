#include "files/home/write_behind_policy.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statfs.h>

#include <cstdint>
#include <string>

#include "files/home/open_files.h"
#include "fs/local_file_system.h"
#include "process/descriptors/file_descriptions.h"
#include "process/procfs/proc_files.h"

namespace ssi {

namespace {

// With less free space than this, or with a size limit, the next write may
// fail.
constexpr std::uint64_t kMinFreeSpace = std::uint64_t{256} << 20;

// File systems on which a write just copies the bytes into memory.
bool BuffersWrites(const struct statfs& system) {
  const bool known = IsLocal(system) || static_cast<std::uint32_t>(
                                            system.f_type) == NFS_SUPER_MAGIC;
  return known && system.f_bavail * static_cast<std::uint64_t>(system.f_bsize) >
                      kMinFreeSpace;
}

bool HasNoSizeLimit(HostPid pid) {
  rlimit limit{};
  return ::prlimit(Raw(pid), RLIMIT_FSIZE, nullptr, &limit) == 0 &&
         limit.rlim_cur == RLIM_INFINITY;
}

}  // namespace

bool AllowsWriteBehind(HostPid pid, int fd) {
  const std::string path = FdPath(pid, fd);
  struct stat info {};
  struct statfs system {};
  auto open = InspectOpenFile(pid, fd);
  if (!open || (open->file.flags & O_ACCMODE) == O_RDONLY ||
      (open->file.flags & (O_SYNC | O_DSYNC | O_DIRECT)) != 0 ||
      ::stat(path.c_str(), &info) != 0) {
    return false;
  }
  return S_ISREG(info.st_mode) && info.st_nlink > 0 && HasPrivateFdTable(pid) &&
         HasNoSizeLimit(pid) && ::statfs(path.c_str(), &system) == 0 &&
         BuffersWrites(system);
}

}  // namespace ssi
