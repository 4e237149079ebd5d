#include "files/home/open_files.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <memory>
#include <string>

#include <fmt/format.h>

#include "base/files.h"
#include "process/descriptors/file_descriptions.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/status_text.h"
#include "process/procfs/thread_call.h"
#include "process/procfs/threads.h"

namespace ssi {

namespace {

// Limit on the files that a process opens remotely. The rest stay at home.
constexpr std::size_t kMaxRemoteFiles = 512;

using Directory = std::unique_ptr<DIR, int (*)(DIR*)>;

// Opens a directory in /proc, which may have disappeared.
Directory OpenDirectory(const std::string& path) {
  return {::opendir(path.c_str()), &::closedir};
}
Directory DirectoryOfDescriptors(HostPid pid) {
  return OpenDirectory(fmt::format("/proc/{}/fd", Raw(pid)));
}

// Returns the directory's numeric entries, sorted.
std::vector<int> NumbersIn(const Directory& directory) {
  std::vector<int> fds;
  while (const dirent* entry =
             directory ? ::readdir(directory.get()) : nullptr) {
    if (auto fd = ParseNumber<int>(entry->d_name)) {
      fds.push_back(*fd);
    }
  }
  std::ranges::sort(fds);
  return fds;
}

// Returns the path of an fd. `directory` is AT_FDCWD or /proc/PID/fd.
std::string PathOf(int directory, const std::string& descriptor) {
  std::array<char, PATH_MAX> path{};
  const ssize_t size =
      ::readlinkat(directory, descriptor.c_str(), path.data(), path.size());
  return {path.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0))};
}
std::string PathOf(const Directory& descriptors, int fd) {
  return descriptors ? PathOf(::dirfd(descriptors.get()), std::to_string(fd))
                     : "";
}
std::string PathOf(HostPid pid, int fd) {
  return PathOf(AT_FDCWD, fmt::format("/proc/{}/fd/{}", Raw(pid), fd));
}

// Merges fds that share an open file description into one entry.
void Add(HostPid pid, SharedFile file, std::vector<SharedFile>& files) {
  auto same = std::ranges::find_if(files, [&](const SharedFile& known) {
    return known.inode == file.inode && known.path == file.path &&
           MayShareDescription({pid, known.fds[0]}, {pid, file.fds[0]});
  });
  if (same != files.end()) {
    same->fds.push_back(file.fds[0]);
  } else if (files.size() < kMaxRemoteFiles) {
    files.push_back(std::move(file));
  }
}

// Whether `other` is an ancestor that only waits for `pid` to exit, such as a
// shell that opened a file for its command (dash) or a wrapper that inherited
// the file (timeout).
bool WaitsForExitOf(HostPid other, HostPid pid) {
  pid_t parent = ParentOf(pid);
  while (parent > 1 && parent != Raw(other)) {
    parent = ParentOf(HostPid{parent});
  }
  const auto threads = ThreadsOf(other);
  const auto call = parent == Raw(other) && threads && threads->size() == 1 &&
                            ChildrenOf(parent).size() == 1
                        ? ReadThreadCall(other)
                        : std::nullopt;
  return call && (call->number == SYS_wait4 || call->number == SYS_waitid ||
                  call->number == SYS_rt_sigsuspend);
}

// Whether fds are queued on a socket of the process; they could refer to any
// file. ssi's own processes never pass a program's fds.
bool HasQueuedFds(int process) {
  const HostPid pid{process};
  const Directory descriptors = DirectoryOfDescriptors(pid);
  return std::ranges::any_of(NumbersIn(descriptors), [&](int fd) {
    if (!PathOf(descriptors, fd).starts_with("socket:")) {
      return false;
    }
    auto info = ReadFile(fmt::format("/proc/{}/fdinfo/{}", Raw(pid), fd));
    return info && StatusNumber(*info, "scm_fds").value_or(0) > 0 &&
           !ReadFile(fmt::format("/proc/{}/comm", process))
                .value_or("")
                .starts_with("ssi");
  });
}

// Removes the files that `other` shares and may use.
void ExcludeSharedWith(HostPid pid, HostPid other, bool is_front,
                       std::vector<SharedFile>& files) {
  const Directory descriptors = DirectoryOfDescriptors(other);
  auto fds = NumbersIn(descriptors);
  if (is_front) {
    std::erase_if(fds, [](int fd) { return fd != STDERR_FILENO; });
  }
  for (int fd : fds) {
    const std::string path = PathOf(descriptors, fd);
    auto same = std::ranges::find_if(files, [&](const SharedFile& file) {
      return file.path == path &&
             MayShareDescription({pid, file.fds[0]}, {other, fd});
    });
    // A waiting shell still writes: from a trap, or when its command is killed.
    if (same != files.end() &&
        ((same->flags & O_ACCMODE) == O_RDONLY ||
         (same->flags & O_APPEND) != 0) &&
        WaitsForExitOf(other, pid)) {
      same->awaited = true;
    } else if (same != files.end()) {
      files.erase(same);
    }
  }
}

std::optional<OpenFile> InspectOpenFile(HostPid pid, int fd, std::string path) {
  auto info = ReadFile(fmt::format("/proc/{}/fdinfo/{}", Raw(pid), fd));
  if (!info) {
    return std::nullopt;
  }
  const auto mount = StatusNumber(*info, "mnt_id");
  const auto inode = StatusNumber(*info, "ino");
  const auto flags = StatusNumber(*info, "flags", 8);
  const auto position = StatusNumber(*info, "pos");
  constexpr std::uint64_t kAtHome = O_PATH | O_DIRECTORY | O_ASYNC;
  // Opening the file a second time would break the program's fcntl(2) lease.
  const bool leased = info->find(" LEASE ") != std::string::npos;
  if (!mount || !inode || !flags || !position || (*flags & kAtHome) != 0 ||
      leased) {
    return std::nullopt;
  }
  OpenFile open;
  open.mount = *mount;
  open.file.path = std::move(path);
  open.file.fds = {fd};
  open.file.inode = *inode;
  open.file.flags =
      static_cast<std::int32_t>(*flags & ~std::uint64_t{O_CLOEXEC});
  open.file.position = static_cast<std::int64_t>(*position);
  return open;
}

}  // namespace

std::vector<int> DescriptorsOf(HostPid pid) {
  return NumbersIn(DirectoryOfDescriptors(pid));
}

std::optional<OpenFile> InspectOpenFile(HostPid pid, int fd) {
  return InspectOpenFile(pid, fd, PathOf(pid, fd));
}

std::optional<SharedFile> InspectSharedFile(
    HostPid pid, int fd, const SharedDirectories& directories) {
  std::string path = PathOf(pid, fd);
  if (!MayBeShared(directories, path)) {
    return std::nullopt;
  }
  auto open = InspectOpenFile(pid, fd, std::move(path));
  const SharedDirectory* directory =
      open ? FindDirectory(directories, open->file.path, open->mount) : nullptr;
  if (directory == nullptr) {
    return std::nullopt;
  }
  const bool reads = (open->file.flags & O_ACCMODE) == O_RDONLY;
  const bool appends = (open->file.flags & O_APPEND) != 0;
  return (directory->shows_late && !reads) ||
                 (directory->appends_race && appends)
             ? std::nullopt
             : std::optional(std::move(open->file));
}

std::optional<SharedFile> InspectDevice(HostPid pid, int fd) {
  const Device device = DeviceOf(pid, fd);
  auto open = device == Device::kNone ? std::nullopt : InspectOpenFile(pid, fd);
  if (!open ||
      (device == Device::kNull && (open->file.flags & O_ACCMODE) == O_RDONLY)) {
    return std::nullopt;
  }
  open->file.device = device;
  return std::move(open->file);
}

std::vector<SharedFile> FindDevices(HostPid pid) {
  std::vector<SharedFile> files;
  for (int fd : DescriptorsOf(pid)) {
    if (auto file = InspectDevice(pid, fd)) {
      Add(pid, *std::move(file), files);
    }
  }
  return files.empty() || HasPrivateFdTable(pid) ? files
                                                 : std::vector<SharedFile>();
}

std::vector<SharedFile> FindExclusiveFiles(
    HostPid pid, HostPid front,
    const std::function<std::optional<SharedFile>(int fd)>& look) {
  std::vector<SharedFile> files;
  for (int fd : DescriptorsOf(pid)) {
    if (auto file = look(fd)) {
      Add(pid, *std::move(file), files);
    }
  }
  if (!files.empty() && !HasPrivateFdTable(pid)) {
    return {};
  }
  const auto others =
      files.empty() ? std::vector<int>() : NumbersIn(OpenDirectory("/proc"));
  // Checked before and after: an fd can be received or sent during the scan.
  if (std::ranges::any_of(others, HasQueuedFds)) {
    return {};
  }
  for (int other : others) {
    if (other != Raw(pid)) {
      ExcludeSharedWith(pid, HostPid{other}, other == Raw(front), files);
    }
  }
  if (!files.empty() && std::ranges::any_of(others, HasQueuedFds)) {
    return {};
  }
  return files;
}

}  // namespace ssi
