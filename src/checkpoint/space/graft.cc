#include "checkpoint/space/graft.h"

#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <filesystem>
#include <set>

#include "base/paths.h"
#include "base/unique_fd.h"
#include "checkpoint/files/find_files.h"
#include "fs/shared/file_stat.h"

namespace ssi::checkpoint {
namespace {

// `directory` ends with a slash.
std::set<std::string> NamesToMirror(const std::string& directory,
                                    const Graft& graft) {
  std::set<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator at(directory, error), end;
       !error && at != end; at.increment(error)) {
    names.insert(at->path().filename());
  }
  for (const std::string& path : graft.needed) {
    if (path.starts_with(directory) && path != directory) {
      const std::string rest = path.substr(directory.size());
      names.insert(rest.substr(0, rest.find('/')));
    }
  }
  return names;
}

Status MountAt(const std::string& source, const std::string& target,
               unsigned long flags) {
  return ::mount(source.c_str(), target.c_str(), "tmpfs", flags, nullptr) == 0
             ? Status()
             : FailErrno(errno, "mount {} on {}", source, target);
}

Status Mirror(const std::string& source, const std::string& target) {
  struct stat info {};
  if (::lstat(source.c_str(), &info) != 0) {
    return {};
  }
  if (S_ISLNK(info.st_mode)) {
    return ::symlink(TargetOf(source).c_str(), target.c_str()) == 0
               ? Status()
               : FailErrno(errno, "link {}", target);
  }
  if (S_ISDIR(info.st_mode)) {
    SSI_TRY(MakeMissingDirectories(target));
  } else {
    SSI_TRY(Open(target, O_WRONLY | O_CREAT, 0600));
  }
  const Status bound = MountAt(source, target, MS_BIND | MS_REC);
  // Other jobs' directories come and go.
  return bound || bound.error().sys_errno == ENOENT ? Status() : bound;
}

}  // namespace

Status MountGraft(const Graft& graft) {
  const std::string ancestor = ExistingPartOf(graft.path);
  if (ancestor == graft.path) {
    return MountAt(graft.source, graft.path, MS_BIND | MS_REC);
  }
  const std::string prefix = ancestor == "/" ? ancestor : ancestor + "/";
  const std::string staging = graft.staging + "/";
  SSI_TRY(MountAt("ssi-graft", staging, MS_NOSUID | MS_NODEV));
  // So that the recursive binds do not copy it into itself.
  SSI_TRY(MountAt("none", staging, MS_UNBINDABLE));
  for (const std::string& name : NamesToMirror(prefix, graft)) {
    SSI_TRY(Mirror(prefix + name, staging + name));
  }
  SSI_TRY(Mirror(graft.source, staging + graft.path.substr(prefix.size())));
  SSI_TRY(MountAt("none", staging, MS_PRIVATE));
  // Read-only, since files written to the tmpfs itself would vanish with it.
  (void)::chmod(staging.c_str(), 0555);
  SSI_TRY(MountAt("none", staging, MS_REMOUNT | MS_RDONLY));
  if (ancestor != "/") {
    return MountAt(staging, ancestor, MS_MOVE);
  }
  if (::chdir(staging.c_str()) != 0 ||
      ::syscall(SYS_pivot_root, ".", ".") != 0 ||
      ::umount2(".", MNT_DETACH) != 0) {
    return FailErrno(errno, "change the root directory");
  }
  return {};
}

}  // namespace ssi::checkpoint
