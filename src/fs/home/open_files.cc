#include "fs/home/open_files.h"

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <sstream>
#include <string>

#include "base/files.h"
#include "fs/home/fd_table_cache.h"
#include "process/descriptors/file_descriptions.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/status_text.h"
#include "process/procfs/thread_call.h"
#include "process/procfs/threads.h"
#include "process/relay_queries.h"

namespace ssi {

namespace {

// Limit on the files that a process opens remotely. The rest stay at home.
constexpr std::size_t kMaxRemoteFiles = 512;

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

// ssi's own processes never pass a program's fds, and CRIU passes only those
// that another process holds too. A new process has not set its name yet.
bool IsRuntimeProcess(HostPid pid) {
  // A bundled CRIU runs through its own loader.
  constexpr std::string_view kCriuWords("/criu\0swrk\0", 11);
  const std::string program = ProcLink(pid, "exe");
  return program.ends_with("/ssid") ||
         program.starts_with("/memfd:ssi-sandbox") ||
         ReadThreadName(pid).value_or("").starts_with("ssi") ||
         ReadFile(ProcPath(pid, "cmdline")).value_or("").contains(kCriuWords);
}

// Whether fds that could refer to any file are queued on one of its sockets.
bool HasQueuedFds(HostPid pid) {
  return std::ranges::any_of(
      FdTableCache::Read(pid), [pid](const FdLink& link) {
        return link.target.starts_with("socket:") &&
               StatusNumber(FdInfo::Read(pid, link.fd).text, "scm_fds") > 0U &&
               !IsRuntimeProcess(pid);
      });
}

// Removes the files that `other` shares and may use.
void ExcludeSharedWith(HostPid pid, HostPid other, bool is_front,
                       std::vector<SharedFile>& files) {
  for (const FdLink& link : FdTableCache::Read(other)) {
    if (!link.target.starts_with('/') ||
        (is_front && link.fd != STDERR_FILENO)) {
      continue;
    }
    const std::string path = FdTarget(other, link.fd);
    auto same = std::ranges::find_if(files, [&](const SharedFile& file) {
      return file.path == path &&
             MayShareDescription({pid, file.fds[0]}, {other, link.fd});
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

// Removes the files that one of `others` shares and may use.
void ExcludeShared(HostPid pid, HostPid front,
                   const std::vector<HostPid>& others,
                   std::vector<SharedFile>& files) {
  // Checked before and after: an fd can be received or sent during the scan.
  if (std::ranges::any_of(others, HasQueuedFds)) {
    files.clear();
  }
  for (const HostPid other : others) {
    if (other != pid && !files.empty()) {
      ExcludeSharedWith(pid, other, other == front, files);
    }
  }
  if (!files.empty() && std::ranges::any_of(others, HasQueuedFds)) {
    files.clear();
  }
}

std::vector<SharedFile> AskRelayForExclusive(
    HostPid pid, const std::vector<SharedFile>& files) {
  std::string fds;
  for (const SharedFile& file : files) {
    fds += fmt::format("{}\n", file.fds[0]);
  }
  std::istringstream answer(
      AskRelayAbout(pid, RelayQuery::kFdSharing, fds).value_or(""));
  std::vector<SharedFile> exclusive;
  bool awaited = false;
  for (int fd = 0; answer >> fd >> awaited;) {
    const auto file = std::ranges::find(
        files, fd, [](const SharedFile& one) { return one.fds[0]; });
    if (file != files.end()) {
      exclusive.emplace_back(*file).awaited = awaited;
    }
  }
  return exclusive;
}

std::optional<OpenFile> InspectOpenFile(HostPid pid, int fd, std::string path) {
  const FdInfo info = FdInfo::Read(pid, fd);
  constexpr int kAtHome = O_PATH | O_DIRECTORY | O_ASYNC;
  // Opening the file a second time would break the program's fcntl(2) lease.
  if (!info.inode || (info.flags & kAtHome) != 0 || info.HasLease()) {
    return std::nullopt;
  }
  OpenFile open;
  open.mount = info.mount;
  open.file.path = std::move(path);
  open.file.fds = {fd};
  open.file.inode = *info.inode;
  open.file.flags = info.flags & ~O_CLOEXEC;
  open.file.position = info.position;
  return open;
}

}  // namespace

std::optional<OpenFile> InspectOpenFile(HostPid pid, int fd) {
  return InspectOpenFile(pid, fd, FdTarget(pid, fd));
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
  if (files.empty() || !HasPrivateFdTable(pid)) {
    return {};
  }
  // Most files are inherited, which spares the scan.
  if (const HostPid parent{ParentOf(pid)}; Raw(parent) != ::getpid()) {
    ExcludeSharedWith(pid, parent, false, files);
  }
  if (files.empty()) {
    return {};
  }
  if (HasRelay()) {
    files = AskRelayForExclusive(pid, files);
  } else {
    ExcludeShared(pid, front, AllProcesses(), files);
  }
  // Another process may have used a file, and closed it before the scan.
  for (SharedFile& file : files) {
    const FdInfo info = FdInfo::Read(pid, file.fds[0]);
    file.position = info.position;
    file.flags = info.flags & ~O_CLOEXEC;
  }
  return files;
}

std::string DescribeFdSharing(HostPid pid, HostPid front,
                              const std::string& fds) {
  std::vector<SharedFile> files;
  std::istringstream numbers(fds);
  for (int fd = 0; numbers >> fd;) {
    if (auto open = InspectOpenFile(pid, fd)) {
      files.push_back(std::move(open->file));
    }
  }
  // The relay uses the job's streams only while all processes are at home.
  std::vector<HostPid> others = AllProcesses();
  std::erase_if(others, [front](HostPid other) {
    return other != front && Raw(other) == ::getpid();
  });
  ExcludeShared(pid, front, others, files);
  std::string lines;
  for (const SharedFile& file : files) {
    lines += fmt::format("{} {:d}\n", file.fds[0], file.awaited);
  }
  return lines;
}

}  // namespace ssi
