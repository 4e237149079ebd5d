#include "checkpoint/objects/unnamed_files.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <set>

#include "base/path_names.h"
#include "checkpoint/files/copy_file.h"
#include "checkpoint/objects/replace_description.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"

namespace ssi::checkpoint {

namespace {

// The kernel calls such a file by its inode number.
bool IsUnnamed(const OpenFile& file) {
  return file.deleted &&
         file.name.ends_with(fmt::format("/#{} (deleted)", file.inode));
}

bool HasOtherUses(const JobFd& fd, const JobFds& fds) {
  std::set<HostPid> processes;
  for (const JobFd& other : fds) {
    if (fd.IsSameInode(other) &&
        (!fd.SharesDescription(other) ||
         FdInfo::Read(other.pid, other.file.fd).HasLock())) {
      return true;
    }
    processes.insert(other.pid);
  }
  return std::ranges::any_of(processes, [&fd](HostPid pid) {
    return std::ranges::contains(
        ReadVmaRanges(pid).value_or(std::vector<Vma>()), fd.file.name,
        &Vma::name);
  });
}

Result<UniqueFd> CopyToUnnamed(const UnnamedFile& saved) {
  const HostPid pid{saved.location().pid()};
  const FdInfo old = FdInfo::Read(pid, saved.location().fd());
  SSI_ASSIGN(UniqueFd file,
             Open(saved.directory(),
                  O_TMPFILE | (old.flags & (O_ACCMODE | O_SYNC)), 0600));
  SSI_TRY(CopyOver(FdPath(pid, saved.location().fd()),
                   FdPath(HostPid{::getpid()}, file.get())));
  ::lseek(file.get(), old.position, SEEK_SET);
  return file;
}

}  // namespace

void SaveUnnamedFiles(const JobFds& fds, KernelObjects& objects) {
  for (const JobFd& fd : DistinctFds(fds, IsUnnamed)) {
    if (!HasOtherUses(fd, fds)) {
      UnnamedFile& saved = *objects.add_unnamed_files();
      *saved.mutable_location() = fd.Location();
      saved.set_directory(DirectoryOf(fd.file.name));
    }
  }
}

Status RestoreUnnamedFiles(const JobFds& fds, const KernelObjects& objects) {
  for (const UnnamedFile& saved : objects.unnamed_files()) {
    // Most are never linked, so the job goes on with CRIU's file if it must.
    if (const auto file = CopyToUnnamed(saved)) {
      SSI_TRY(ReplaceDescription(fds, saved.location(), *file));
    }
  }
  return {};
}

}  // namespace ssi::checkpoint
