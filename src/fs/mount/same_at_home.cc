#include "fs/mount/same_at_home.h"

#include <fcntl.h>
#include <linux/openat2.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>

#include "base/mounts.h"
#include "base/path_names.h"
#include "fs/shared/file_stat.h"

namespace ssi::mfs {

// The contents of /proc and /sys depend on the reader.
std::optional<FileOrigin> OriginOfTree(int fd, const std::string& path,
                                       const Mounts& mounts) {
  const auto file = StatFile(fd);
  const auto mount = file ? mounts.find(file->mount) : mounts.end();
  if (mount == mounts.end() || !IsInOrBelow(path, mount->second.point) ||
      IsInOrBelow(path, "/proc") || IsInOrBelow(path, "/sys") ||
      HasMountsInside(mounts, path)) {
    return std::nullopt;
  }
  return OriginOf(mount->second, path, MachineNames::OfThisMachine());
}

SameAtHome::SameAtHome()
    : mount_table_(::open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC)) {}

std::shared_ptr<const Mounts> SameAtHome::CurrentMounts() {
  const std::scoped_lock lock(mutex_);
  pollfd change{mount_table_.get(), POLLPRI, 0};
  if (::poll(&change, 1, 0) != 0 || !mounts_) {
    mounts_ = std::make_shared<const Mounts>(ReadMounts().value_or(Mounts()));
  }
  return mounts_;
}

// A path that led into the mount could wait for the lookup that is being
// served, so no link is followed.
std::optional<FileOrigin> SameAtHome::OriginIfNumbered(const std::string& path,
                                                       std::uint64_t inode) {
  const auto mounts = CurrentMounts();
  if (std::ranges::any_of(*mounts, [&path](const auto& entry) {
        return IsSsiMount(entry.second) &&
               IsInOrBelow(path, entry.second.point);
      })) {
    return std::nullopt;
  }
  const open_how how{
      .flags = O_PATH | O_CLOEXEC, .mode = 0, .resolve = RESOLVE_NO_SYMLINKS};
  const UniqueFd file(static_cast<int>(
      ::syscall(SYS_openat2, AT_FDCWD, path.c_str(), &how, sizeof how)));
  struct stat info{};
  if (::fstat(file.get(), &info) != 0 || info.st_ino != inode) {
    return std::nullopt;
  }
  return OriginOfTree(file.get(), path, *mounts);
}

}  // namespace ssi::mfs
