#include "checkpoint/files/find_files.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include <filesystem>

#include "base/files.h"
#include "checkpoint/files/silly_name.h"
#include "checkpoint/files/sparse_files.h"
#include "process/memory/vmas.h"
#include "process/procfs/status_text.h"

namespace ssi::checkpoint {

namespace fs = std::filesystem;

namespace {

std::int64_t InNanoseconds(const timespec& time) {
  return std::int64_t{time.tv_sec} * 1'000'000'000 + time.tv_nsec;
}

// Returns the target of a /proc/PID/fd link if it is a regular file that has
// not been deleted.
std::optional<std::string> NameOfFile(const fs::path& descriptor) {
  struct stat info {};
  std::error_code error;
  std::string name = fs::read_symlink(descriptor, error);
  if (error || ::stat(descriptor.c_str(), &info) != 0 ||
      !S_ISREG(info.st_mode) || info.st_nlink == 0 || !name.starts_with('/') ||
      name.starts_with("/proc/") || name.starts_with("/sys/")) {
    return std::nullopt;
  }
  return name;
}

Status AddDescriptors(const std::string& process,
                      std::set<std::string>& files) {
  std::error_code error;
  for (fs::directory_iterator at(process + "/fd", error), end;
       !error && at != end; at.increment(error)) {
    auto name = NameOfFile(at->path());
    if (name && IsForWriting(process, at->path().filename())) {
      files.insert(*name);
    }
  }
  return error ? FailErrno(error.value(), "{}/fd", process) : Status();
}

}  // namespace

// The flags in fdinfo are octal.
bool IsForWriting(const std::string& process, const std::string& fd) {
  auto text = ReadFile(fmt::format("{}/fdinfo/{}", process, fd));
  auto flags = text ? StatusNumber(*text, "flags", 8) : std::nullopt;
  return flags && (*flags & O_ACCMODE) != O_RDONLY && (*flags & O_PATH) == 0;
}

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
  return ::statx(AT_FDCWD, path.c_str(), 0, STATX_BTIME, &info) == 0 &&
                 (info.stx_mask & STATX_BTIME) != 0
             ? InNanoseconds(
                   timespec{info.stx_btime.tv_sec, info.stx_btime.tv_nsec})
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
    SSI_TRY(AddDescriptors(fmt::format("/proc/{}", Raw(pid)), files.open));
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
