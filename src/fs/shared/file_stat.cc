#include "fs/shared/file_stat.h"

#include <elf.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "base/clock.h"
#include "base/container_paths.h"
#include "base/mounts.h"

namespace ssi {

namespace {

Result<FileStat> Look(int directory, const char* path, int flags) {
  struct statx info {};
  if (!StatWithMount(directory, path, flags, STATX_BASIC_STATS, info)) {
    return FailErrno(errno, "{}", path);
  }
  FileStat look;
  look.file_system = ::makedev(info.stx_dev_major, info.stx_dev_minor);
  look.mount = info.stx_mnt_id;
  look.inode = info.stx_ino;
  look.mode = info.stx_mode;
  look.owner = info.stx_uid;
  look.device = ::makedev(info.stx_rdev_major, info.stx_rdev_minor);
  look.size = info.stx_size;
  look.modified_at = InNanoseconds(info.stx_mtime);
  look.changed_at = InNanoseconds(info.stx_ctime);
  return look;
}

}  // namespace

Result<FileStat> StatFile(const std::string& path) {
  SSI_ASSIGN(FileStat look, Look(AT_FDCWD, path.c_str(), 0));
  if (!S_ISDIR(look.mode)) {
    return look;
  }
  // The last path component does not trigger an automount (stat(2), "NOTES").
  auto inside = Look(AT_FDCWD, (path + "/.").c_str(), 0);
  return inside ? inside : look;
}

// Releases the lease at once, so that it does not block writers (fcntl(2)).
std::optional<bool> IsOpenToWrite(const UniqueFd& file) {
  // A lease break in that moment must not kill this process with SIGIO.
  (void)::fcntl(file.get(), F_SETSIG, SIGURG);
  if (::fcntl(file.get(), F_SETLEASE, F_RDLCK) == 0) {
    (void)::fcntl(file.get(), F_SETLEASE, F_UNLCK);
    return false;
  }
  return errno == EAGAIN ? std::optional(true) : std::nullopt;
}

bool IsElf(const UniqueFd& file) {
  std::array<char, SELFMAG> magic{};
  return ::pread(file.get(), magic.data(), magic.size(), 0) == SELFMAG &&
         std::string_view(magic.data(), magic.size()) == ELFMAG;
}

std::string TargetOf(const std::string& link) {
  std::array<char, PATH_MAX> target{};
  const ssize_t size = ::readlink(link.c_str(), target.data(), target.size());
  return OutsideOfContainer(
      {target.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0))});
}

Result<FileStat> StatFile(int fd) {
  return Look(fd, "", AT_EMPTY_PATH);
}

}  // namespace ssi
