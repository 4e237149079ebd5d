#include "checkpoint/objects/relinked_files.h"

#include <dirent.h>
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <deque>
#include <memory>
#include <string_view>

#include "base/path_names.h"
#include "checkpoint/files/silly_name.h"
#include "checkpoint/objects/replace_description.h"
#include "checkpoint/streams/settled_streams.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"

namespace ssi::checkpoint {

namespace {

// The job is stopped during the search.
constexpr std::size_t kMaxSearchedDirectories = 2000;

bool IsLinkOf(const std::string& path, const OpenFile& file) {
  struct stat info{};
  return ::lstat(path.c_str(), &info) == 0 && info.st_ino == file.inode &&
         info.st_dev == file.file_system;
}

bool IsRelinked(const OpenFile& file) {
  if (!S_ISREG(file.mode) || file.deleted || IsInOrBelow(file.name, "/proc")) {
    return false;
  }
  if (IsSillyName(file.name.c_str())) {
    struct stat info{};
    return ::lstat(file.name.c_str(), &info) == 0 && info.st_nlink > 1;
  }
  return file.name.ends_with(" (deleted)") && !IsLinkOf(file.name, file);
}

// Appends the subdirectories of `directory` to `queue`.
std::optional<std::string> FindLinkIn(const std::string& directory,
                                      const OpenFile& file,
                                      std::deque<std::string>& queue) {
  const std::unique_ptr<DIR, int (*)(DIR*)> entries(
      ::opendir(directory.c_str()), &::closedir);
  struct stat info{};
  if (!entries || ::stat(directory.c_str(), &info) != 0 ||
      info.st_dev != file.file_system) {
    return std::nullopt;
  }
  while (const dirent* entry = ::readdir(entries.get())) {
    const std::string_view name = entry->d_name;
    std::string path = fmt::format("{}/{}", directory, name);
    if (entry->d_ino == file.inode && !IsSillyName(path.c_str()) &&
        IsLinkOf(path, file)) {
      return path;
    }
    if ((entry->d_type == DT_DIR || entry->d_type == DT_UNKNOWN) &&
        name != "." && name != "..") {
      queue.push_back(std::move(path));
    }
  }
  return std::nullopt;
}

Status ReopenRelinked(const JobFds& fds, const JobFd& fd) {
  const auto link = FindRemainingLink(fd.pid, fd.file);
  if (!link) {
    return RefuseProcess(
        fd.pid,
        fmt::format("has {} open, whose other hard link was not found in that "
                    "directory or the working directory",
                    fd.file.name));
  }
  // Closing any fd of a file releases the process's POSIX locks on it.
  if (std::ranges::any_of(fds, [&fd](const JobFd& other) {
        return other.IsSameInode(fd) &&
               FdInfo::Read(other.pid, other.file.fd).HasLock();
      })) {
    return RefuseProcess(fd.pid,
                         fmt::format("has the locked file {} open under a "
                                     "removed name, which cannot be saved",
                                     *link));
  }
  const FdInfo info = FdInfo::Read(fd.pid, fd.file.fd);
  SSI_ASSIGN(const UniqueFd file, Open(*link, info.flags & ~O_TMPFILE));
  if (info.position != 0 && ::lseek(file.get(), info.position, SEEK_SET) < 0) {
    return FailErrno(errno, "seek in {}", *link);
  }
  return ReplaceDescription(fds, fd.Location(), file);
}

}  // namespace

std::optional<std::string> FindRemainingLink(HostPid pid,
                                             const OpenFile& file) {
  if (!IsRelinked(file)) {
    return std::nullopt;
  }
  // The parent covers the usual pair of tmp/ and new/.
  const std::string former = DirectoryOf(file.name);
  std::deque<std::string> queue = {former, ProcLink(pid, "cwd"),
                                   DirectoryOf(former)};
  for (std::size_t i = 0; i < std::min(queue.size(), kMaxSearchedDirectories);
       ++i) {
    if (auto link = FindLinkIn(queue[i], file, queue)) {
      return link;
    }
  }
  return std::nullopt;
}

Status ReopenRelinkedFiles(const JobFds& fds, const Manifest& manifest) {
  for (const JobFd& fd : DistinctFds(fds, IsRelinked)) {
    const std::string key = KeyOfFile(FdPath(fd.pid, fd.file.fd));
    if (std::none_of(
            manifest.streams().begin(), manifest.streams().end(),
            [&key](const Stream& stream) { return stream.key() == key; })) {
      SSI_TRY(ReopenRelinked(fds, fd));
    }
  }
  return {};
}

}  // namespace ssi::checkpoint
