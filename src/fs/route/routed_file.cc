#include "fs/route/routed_file.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statfs.h>

#include <string>
#include <utility>

#include "fs/home/open_files.h"
#include "fs/shared/file_stat.h"
#include "fs/shared/mount_directories.h"
#include "process/descriptors/file_descriptions.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"
#include "process/relay_queries.h"

namespace ssi {

namespace {

void AddFileStatus(const std::string& link, RoutedFile& routed) {
  struct stat info {};
  if (::stat(link.c_str(), &info) != 0 || !S_ISREG(info.st_mode)) {
    routed.facts.kind = FileFacts::Kind::kOther;
  }
  routed.facts.is_unlinked = info.st_nlink == 0;
  routed.facts.bytes_left = info.st_size - routed.file.position;
}

void AddFileSystem(const std::string& link, FileFacts& facts) {
  struct statfs system {};
  if (::statfs(link.c_str(), &system) == 0) {
    facts.file_system = FindFileSystemType(system);
    facts.free_space =
        system.f_bavail * static_cast<std::uint64_t>(system.f_bsize);
  }
}

void AddWriterLimits(HostPid pid, FileFacts& facts) {
  rlimit limit{};
  facts.has_size_limit =
      ::prlimit(Raw(pid), RLIMIT_FSIZE, nullptr, &limit) != 0 ||
      limit.rlim_cur != RLIM_INFINITY;
  facts.shares_fd_table = !HasPrivateFdTable(pid);
}

// A mount has another id in each mount namespace. That affects a container's
// files, and the streams that a job with its own namespaces inherits.
const SharedDirectory* FindDirectoryByIdentity(
    const SharedDirectories& directories, const std::string& path,
    const std::string& link) {
  if (!MayBeShared(directories, path)) {
    return nullptr;
  }
  const auto open = StatFile(link);
  const auto named = StatFile(path);
  return open && named && open->file_system == named->file_system &&
                 open->inode == named->inode
             ? FindDirectory(directories, path, named->mount)
             : nullptr;
}

bool IsRelayedOutput(const SharedFile& file) {
  return (file.flags & O_ACCMODE) != O_RDONLY && IsRelayedToFile(file.path);
}

}  // namespace

// The cheap facts come first, since they often settle the route.
RoutedFile RouteOpenFile(HostPid pid, int fd, FileAccess access,
                         const SharedDirectories& directories,
                         const RouteContext& context) {
  RoutedFile routed;
  FileFacts& facts = routed.facts;
  const auto decide = [&] {
    return routed.route = RouteOf(access, facts, context);
  };
  auto open = InspectOpenFile(pid, fd);
  if (!open) {
    facts.kind = FileFacts::Kind::kOther;
    decide();
    return routed;
  }
  routed.file = std::move(open->file);
  facts.flags = routed.file.flags;
  if (access == FileAccess::kWrite && IsRelayedOutput(routed.file)) {
    facts.kind = FileFacts::Kind::kRelayedOutput;
    AddWriterLimits(pid, facts);
    decide();
    return routed;
  }
  const std::string link = FdPath(pid, fd);
  if (const auto* directory =
          FindDirectory(directories, routed.file.path, open->mount)) {
    facts.directory = *directory;
  } else if (const auto* same =
                 FindDirectoryByIdentity(directories, routed.file.path, link)) {
    facts.directory = *same;
  }
  facts.is_of_other_node =
      facts.directory &&
      IsOfOtherNode(*facts.directory, routed.file.path, context.node);
  if (facts.directory && facts.directory->shows_late) {
    const auto status = StatFile(link);
    facts.is_recent = !status || !IsSeenByAllClients(*status);
  }
  if (decide().kind == FileRoute::Kind::kDirect && !facts.is_recent &&
      !facts.directory.value_or(SharedDirectory()).IsInMount()) {
    return routed;
  }
  AddFileStatus(link, routed);
  if (decide().cause == SlowCause::kFileSystemType || facts.directory) {
    AddFileSystem(link, facts);
    if (access == FileAccess::kWrite) {
      AddWriterLimits(pid, facts);
    }
    decide();
  }
  return routed;
}

}  // namespace ssi
