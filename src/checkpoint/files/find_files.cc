#include "checkpoint/files/find_files.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include <filesystem>

#include "base/clock.h"
#include "base/container_paths.h"
#include "checkpoint/files/silly_name.h"
#include "checkpoint/files/sparse_files.h"
#include "process/memory/vmas.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"

namespace ssi::checkpoint {

namespace fs = std::filesystem;

namespace {

// Adds the regular files that are open for writing and have not been deleted.
Status AddDescriptors(HostPid pid, std::set<std::string>& files) {
  SSI_ASSIGN(const FdLinks links, FdLinksOf(pid));
  for (const auto& [fd, name] : links) {
    struct stat info {};
    if (name.starts_with('/') && !name.starts_with("/proc/") &&
        !name.starts_with("/sys/") && FdInfo::Read(pid, fd).IsWritable() &&
        ::stat(FdPath(pid, fd).c_str(), &info) == 0 && S_ISREG(info.st_mode) &&
        info.st_nlink != 0) {
      files.insert(name);
    }
  }
  return {};
}

}  // namespace

bool IsOnTmpfs(const std::string& path) {
  struct statfs system {};
  return ::statfs(fs::path(path).parent_path().c_str(), &system) == 0 &&
         system.f_type == TMPFS_MAGIC;
}

std::optional<FoundFile> StatRegularFile(const std::string& path) {
  struct stat info {};
  if (::lstat(path.c_str(), &info) != 0 || !S_ISREG(info.st_mode) ||
      IsSillyName(path.c_str())) {
    return std::nullopt;
  }
  FoundFile file;
  file.path = path;
  file.size = static_cast<std::uint64_t>(info.st_size);
  file.modified_at = InNanoseconds(info.st_mtim);
  file.changed_at = InNanoseconds(info.st_ctim);
  file.mode = info.st_mode & 07777;
  file.inode = info.st_ino;
  file.holes = HolesOf(file.size, static_cast<std::uint64_t>(info.st_blocks));
  return file;
}

std::int64_t BirthTime(const std::string& path) {
  struct statx info {};
  return !MayBeInImage(path) &&
                 ::statx(AT_FDCWD, path.c_str(), 0, STATX_BTIME, &info) == 0 &&
                 (info.stx_mask & STATX_BTIME) != 0
             ? InNanoseconds(info.stx_btime)
             : 0;
}

std::string ExistingPartOf(std::string path) {
  while (path.size() > 1 && ::access(path.c_str(), F_OK) != 0) {
    path = fs::path(path).parent_path();
  }
  return path;
}

bool CanBeWritten(const std::string& path) {
  const std::string existing = ExistingPartOf(path);
  return ::access((existing == path ? path : existing + "/.").c_str(), W_OK) ==
         0;
}

Result<WritableFiles> FilesOpenForWriting(std::span<const HostPid> processes) {
  WritableFiles files;
  for (HostPid pid : processes) {
    SSI_TRY(AddDescriptors(pid, files.open));
    SSI_ASSIGN(auto vmas, ReadVmaRanges(pid));
    for (const auto& vma : vmas) {
      if (vma.kind == Vma::Kind::kShared && (vma.prot & PROT_WRITE) != 0 &&
          !vma.Deleted() && StatRegularFile(vma.name)) {
        files.memory.insert(vma.name);
      }
    }
  }
  return files;
}

}  // namespace ssi::checkpoint
