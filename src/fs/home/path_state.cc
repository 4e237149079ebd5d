#include "fs/home/path_state.h"

#include <fcntl.h>
#include <linux/kcmp.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <set>
#include <string>

#include "base/mounts.h"
#include "base/path_names.h"
#include "fs/home/open_files.h"
#include "fs/mapped/file_view.h"
#include "fs/shared/file_stat.h"
#include "process/descriptors/file_descriptions.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/file_credentials.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/status_text.h"
#include "process/procfs/threads.h"
#include "process/relay_queries.h"
#include "supervisor/reserved_fds.h"

namespace ssi {

namespace {

bool SharesDirectoryWith(HostPid pid, HostPid other) {
  return ::syscall(SYS_kcmp, Raw(pid), Raw(other), KCMP_FS, 0, 0) == 0;
}

// Whether all threads share one working directory and the parent does not.
bool HasOwnDirectory(HostPid pid) {
  const auto threads = ThreadsOf(pid);
  return threads &&
         std::ranges::all_of(*threads,
                             [pid](HostPid thread) {
                               return thread == pid ||
                                      SharesDirectoryWith(pid, thread);
                             }) &&
         !SharesDirectoryWith(pid, HostPid{ParentOf(pid)});
}

// Home's kernel would send the process no events for its own path calls on
// another node.
bool HasFileWatches(HostPid pid) {
  return std::ranges::any_of(FdLinksOf(pid).value_or(FdLinks()),
                             [](const FdLink& link) {
                               return link.target == "anon_inode:inotify" ||
                                      link.target == "anon_inode:[fanotify]";
                             });
}

// Whether the process has the supervisor's root, mounts and ids.
bool SeesSameFiles(HostPid pid) {
  const auto its_root = StatFile(ProcPath(pid, "root"));
  const auto root = StatFile("/");
  return its_root && root && its_root->mount == root->mount &&
         its_root->inode == root->inode && !IsInOtherNamespace(pid, "mnt") &&
         !IsInOtherNamespace(pid, "user");
}

// A node resolves absolute paths from a descriptor of the shared directory,
// which would follow a rename of it or of an ancestor. That is ruled out where
// each of them is a mount point or lies in a directory that only root can
// change.
bool HasFixedPath(const std::string& directory) {
  for (std::string path = directory; path != "/"; path = DirectoryOf(path)) {
    const auto self = StatFile(path);
    const auto parent = StatFile(DirectoryOf(path));
    if (!self || !parent) {
      return false;
    }
    if (self->mount == parent->mount &&
        ((parent->mode & (S_IWGRP | S_IWOTH)) != 0 ||
         !IsOwnedByRoot(DirectoryOf(path)))) {
      return false;
    }
  }
  return true;
}

// Another node would look beneath a mount that only home has. It resolves
// relative paths in any directory on the same mount as one of these, so all
// shared directories of an affected mount are left out.
SharedDirectories WithoutMountsBelow(SharedDirectories directories) {
  const auto mounts = ReadMounts();
  if (!mounts) {
    return {};
  }
  std::set<std::uint64_t> affected;
  for (const SharedDirectory& directory : directories) {
    if (const auto now = StatFile(directory.path);
        now && now->mount != directory.mount) {
      affected.insert(directory.mount);  // a newer mount hides it
    }
    for (const auto& [id, mount] : *mounts) {
      if (mount.point != directory.path &&
          IsInOrBelow(mount.point, directory.path)) {
        affected.insert(directory.mount);
      }
    }
  }
  std::erase_if(directories, [&affected](const SharedDirectory& directory) {
    return affected.contains(directory.mount);
  });
  return directories;
}

// As in the user namespace of an ordinary user's job (user_namespaces(7)).
bool MapsOnlyOwnIds(HostPid pid) {
  const std::string map = ReadProc(pid, "uid_map").value_or("");
  return map.ends_with(" 1\n") && std::ranges::count(map, '\n') == 1;
}

}  // namespace

bool IsOwnedByRoot(const std::string& path) {
  if (HasRelay()) {
    return AskRelay(RelayQuery::kIsOwnedByRoot, path).value_or("") == kRelayYes;
  }
  // In a user namespace root has a different uid.
  const uid_t root = StatFile("/").value_or(FileStat()).owner;
  const auto file = StatFile(path);
  return file && file->owner == root && root != ::geteuid();
}

std::optional<wire::OpenDirectory> InspectOpenDirectory(
    HostPid pid, int fd, const SharedDirectories& directories) {
  const std::string path = FdTarget(pid, fd);
  if (!MayBeShared(directories, path)) {
    return std::nullopt;
  }
  const FdInfo info = FdInfo::Read(pid, fd);
  // Python's shutil.rmtree opens directories without O_DIRECTORY. Only in the
  // mount is that worth a stat.
  const bool is_directory =
      (info.flags & O_DIRECTORY) != 0 ||
      (InnermostDirectory(directories, path)->IsInMount() &&
       S_ISDIR(StatFile(FdPath(pid, fd)).value_or(FileStat()).mode));
  if (!info.inode || !is_directory) {
    return std::nullopt;
  }
  wire::OpenDirectory directory;
  directory.set_number(fd);
  directory.set_path(path);
  directory.set_inode(*info.inode);
  return directory;
}

wire::Names DescribePathState(HostPid pid,
                              const SharedDirectories& directories) {
  wire::Names names;
  const auto status = ReadStatus(pid);
  const auto umask = StatusNumber(status, "Umask", 8);
  if (!umask || !SeesSameFiles(pid) || !HasOwnDirectory(pid) ||
      HasFileWatches(pid)) {
    return names;
  }
  names.set_umask(static_cast<std::uint32_t>(*umask));
  // The job's user namespace hides its supplementary groups.
  names.set_rights(
      HasRelay() ? AskRelayAbout(pid, RelayQuery::kCredentials).value_or("")
                 : FileCredentialsIn(status));
  names.set_hides_other_ids(MapsOnlyOwnIds(pid));
  // Only the mount's owner may use it.
  const bool has_own_ids = FileCredentialsIn(status) ==
                           FileCredentialsIn(ReadStatus(HostPid{::getpid()}));
  for (const auto& directory : WithoutMountsBelow(directories)) {
    if (directory.IsInMount() && !has_own_ids) {
      continue;
    }
    auto* root = names.add_roots();
    root->set_path(directory.path);
    root->set_device(directory.device);
    root->set_mount(directory.mount);
    root->set_read_only(directory.read_only);
    root->set_is_static(directory.is_static);
    root->set_has_fixed_path(directory.is_static || directory.IsInMount() ||
                             HasFixedPath(directory.path));
  }
  const std::string working = ProcLink(pid, "cwd");
  if (auto look = MayBeShared(directories, working)
                      ? StatFile(ProcPath(pid, "cwd"))
                      : std::unexpected(Error())) {
    auto* directory = names.add_directories();
    directory->set_number(AT_FDCWD);
    directory->set_path(working);
    directory->set_inode(look->inode);
  } else {
    names.set_working(working);
  }
  for (int fd : DescriptorsOf(pid)) {
    if (auto directory = InspectOpenDirectory(pid, fd, directories)) {
      *names.add_directories() = *std::move(directory);
    }
  }
  return names;
}

// Refuses if the process holds locks: closing any fd of a file releases its
// record locks, and home would not learn of that close.
wire::TakenNumbers DescribeUsedFds(HostPid pid) {
  wire::TakenNumbers used_fds;
  const auto threads = ThreadsOf(pid);
  rlimit limit{};
  if (!threads || threads->size() != 1 || !HasPrivateFdTable(pid) ||
      ::prlimit(Raw(pid), RLIMIT_NOFILE, nullptr, &limit) != 0) {
    return {};
  }
  for (const int fd : DescriptorsOf(pid)) {
    const FdInfo info = FdInfo::Read(pid, fd);
    if (!info.IsOpen() || info.HasLock()) {
      return {};
    }
    used_fds.add_taken(static_cast<std::uint32_t>(fd));
  }
  used_fds.set_below(static_cast<std::uint32_t>(
      std::min<rlim_t>(limit.rlim_cur, supervisor::kFirstReservedFd)));
  return used_fds;
}

}  // namespace ssi
