#include "checkpoint/files/client_caches.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include <algorithm>
#include <deque>
#include <filesystem>
#include <set>

#include "base/file_system_types.h"
#include "base/mounts.h"
#include "base/unique_fd.h"
#include "checkpoint/processes/held_process.h"
#include "checkpoint/processes/process_facts.h"
#include "checkpoint/store/directories.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"

namespace ssi::checkpoint {
namespace {

using Sharing = FileSystemType::Sharing;

Sharing SharingOf(const std::string& path) {
  struct statfs system {};
  return ::statfs(path.c_str(), &system) == 0
             ? FindFileSystemType(system).sharing
             : Sharing::kUnknown;
}

// Fetches the attributes. For a changed directory, that also invalidates the
// cached lookups in it. Returns zeros on failure.
struct statx FetchAttributes(const std::string& path, int flags = 0) {
  struct statx info {};
  StatWithMount(AT_FDCWD, path.c_str(),
                flags | AT_STATX_FORCE_SYNC | AT_NO_AUTOMOUNT,
                STATX_BASIC_STATS, info);
  return info;
}

Status FlushProcessFiles(HostPid pid, std::set<std::string>& paths) {
  SSI_ASSIGN(const auto files, ReadOpenFiles(pid));
  for (const OpenFile& file : files) {
    if (!file.name.starts_with('/') ||
        SharingOf(FdPath(pid, file.fd)) != Sharing::kCached) {
      continue;
    }
    paths.insert(file.name);
    if (S_ISREG(file.mode) && FdInfo::Read(pid, file.fd).IsWritable()) {
      // Unlike fsync(2), this leaves an error for the job to see as well.
      SSI_ASSIGN(const UniqueFd copy, CopyFdOfStopped(pid, file.fd));
      if (auto flushed = FlushFile(copy.get()); !flushed) {
        return std::unexpected(flushed.error().WithContext(file.name));
      }
    }
  }
  SSI_ASSIGN(const auto areas, ReadVmaRanges(pid));
  for (const Vma& area : areas) {
    if (area.kind == Vma::Kind::kShared &&
        SharingOf(area.name) == Sharing::kCached) {
      paths.insert(area.name);
      SSI_TRY(SyncPath(area.name));
    }
  }
  paths.insert(ProcLink(pid, "cwd"));
  return {};
}

void RevalidateWrittenFiles(HostPid pid,
                            const std::set<std::uint64_t>& mounts) {
  for (const auto& [fd, target] : FdLinksOf(pid).value_or(FdLinks())) {
    const FdInfo info =
        target.starts_with('/') ? FdInfo::Read(pid, fd) : FdInfo();
    if (info.IsWritable() && !info.HasLease() && mounts.contains(info.mount) &&
        S_ISREG(FetchAttributes(FdPath(pid, fd)).stx_mode)) {
      if (const auto file = Open(FdPath(pid, fd), O_RDONLY | O_NONBLOCK)) {
        RevalidateFile(file->get());
      }
    }
  }
}

// Only root can drop all of a client's caches, so this visits entries one by
// one.
class Revalidation {
 public:
  // Parents come first, since a lookup depends on them.
  void AddPath(const std::string& path) {
    std::filesystem::path part;
    for (const auto& name : std::filesystem::path(path)) {
      part /= name;
      if (!fetched_.insert(part).second) {
        continue;
      }
      const struct statx info = FetchAttributes(part);
      if (S_ISDIR(info.stx_mode) && SharingOf(part) == Sharing::kCached) {
        mounts_.insert(info.stx_mnt_id);
        if (info.stx_uid == ::geteuid() || ::access(part.c_str(), W_OK) == 0) {
          writable_.insert(part);
        }
      }
    }
    if (writable_.erase(path) > 0) {
      directories_.push_back(path);
    }
  }

  void Finish() {
    if (mounts_.empty()) {
      return;
    }
    for (const HostPid pid : AllProcesses()) {
      RevalidateWrittenFiles(pid, mounts_);
    }
    ListDirectories();
    directories_.assign(writable_.rbegin(), writable_.rend());
    ListDirectories();
  }

 private:
  // Breadth first.
  void ListDirectories() {
    for (; !directories_.empty() && budget_ > 0; directories_.pop_front()) {
      AddEntriesOf(directories_.front());
    }
  }

  void AddEntriesOf(const std::string& directory) {
    std::error_code error;
    for (std::filesystem::directory_iterator at(directory, error), end;
         !error && at != end && budget_ > 0; at.increment(error)) {
      if (!fetched_.insert(at->path()).second) {
        continue;
      }
      --budget_;
      const struct statx info =
          FetchAttributes(at->path(), AT_SYMLINK_NOFOLLOW);
      if (S_ISDIR(info.stx_mode) && mounts_.contains(info.stx_mnt_id)) {
        directories_.push_back(at->path());
      }
    }
  }

  std::set<std::string> fetched_;
  std::set<std::uint64_t> mounts_;
  std::set<std::string> writable_;       // ancestors, which are listed last
  std::deque<std::string> directories_;  // to be listed
  int budget_ = 2000;  // entries; each costs a round trip while the job waits
};

}  // namespace

bool IsOnNetworkFileSystem(const std::string& path) {
  const Sharing sharing = SharingOf(path);
  return sharing == Sharing::kCoherent || sharing == Sharing::kCached;
}

Status FlushJobFiles(std::span<const HostPid> processes, Manifest& manifest) {
  std::set<std::string> paths;
  for (const HostPid pid : processes) {
    SSI_TRY(FlushProcessFiles(pid, paths));
  }
  manifest.mutable_used_paths()->Assign(paths.begin(), paths.end());
  return {};
}

void DropCachedPages(int fd) {
  (void)::posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
}

void RevalidateFile(int fd) {
  const std::string path = fmt::format("/proc/self/fd/{}", fd);
  if (SharingOf(path) == Sharing::kCached) {
    FetchAttributes(path);
    DropCachedPages(fd);
  }
}

void RevalidatePaths(const std::vector<std::string>& paths) {
  Revalidation revalidation;
  for (const std::string& path : paths) {
    revalidation.AddPath(path);
  }
  revalidation.Finish();
}

void RevalidateJobFiles(const Manifest& manifest) {
  std::vector<std::string> paths = {manifest.working_directory()};
  for (const auto* list :
       {&manifest.used_paths(), &manifest.watched_directories(),
        &manifest.settings().save()}) {
    paths.insert(paths.end(), list->begin(), list->end());
  }
  const auto add = [&paths](const auto& entries) {
    for (const auto& entry : entries) {
      paths.push_back(entry.path());
    }
  };
  add(manifest.streams());
  add(manifest.files());
  add(manifest.open_paths());
  RevalidatePaths(paths);
}

}  // namespace ssi::checkpoint
