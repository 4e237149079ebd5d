// Versions of the home files that migrated processes have mapped, which key the
// copies cached on other nodes. Detects changes by timestamps, inotify(7) or a
// content hash. MappedFiles acquires versions, ChangeMonitor runs the checks,
// and FileDataServer reads the data.
#ifndef SSI_FS_MAPPED_FILE_VERSIONS_H_
#define SSI_FS_MAPPED_FILE_VERSIONS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "fs/shared/file_hash.h"
#include "fs/shared/file_watch.h"
#include "process/image.h"

namespace ssi {

// The contents of a mapped file for as long as they do not change. Other nodes
// cache copies under its number.
struct FileVersion {
  std::uint32_t number = 0;
  FileCheck check = FileCheck::kTimes;
  std::shared_ptr<const UniqueFd> fd;
  FileIdentity identity;
  // The identity alone determines the contents, so cached hashes are valid.
  bool is_settled = false;
  bool is_stale = false;
  std::uint64_t digest = 0;    // kContents
  FileWatch::Watched watched;  // kEvents
};

// Up to this size a file is cheap enough to check before each reply.
constexpr std::uint64_t kMaxComparedSize = std::uint64_t{4} << 20;

// Hashes a range of a file or of /proc/PID/mem, with zeros for unreadable
// pages. Returns nullopt if the file is too short or the process has exited.
std::optional<std::uint64_t> DigestOf(int fd, const MemoryRun& range);

// All versions of one job. A stale copy is never updated; the processes that
// use it are recalled.
//
// Owner:   shared by the job's ChangeMonitor, MappedFiles and FileDataServers.
// Threads: event loop thread only, except for FindSource.
class FileVersions {
 public:
  // Also called for a version that will never be used again.
  using OnStale = std::function<void(std::uint32_t version)>;

  FileVersions() = default;
  FileVersions(FileWatch& watch, OnStale on_stale)
      : watch_(&watch), on_stale_(std::move(on_stale)) {}

  // Returns an id that is unique among the job's mapped files and versions,
  // including those of the read cache.
  static std::uint32_t NewNumber();

  // The current version of a regular file, which stays open while it is held.
  Result<std::shared_ptr<const FileVersion>> Acquire(UniqueFd fd,
                                                     const std::string& path);
  // Checks the files that have writers.
  void CheckContents();
  // Checks the timestamps of all versions and drops unreferenced ones. Returns
  // false if none is left.
  bool CheckTimes();

  struct Source {
    std::weak_ptr<const UniqueFd> fd;
    // If set, bytes are only valid while the file has this size and mtime.
    std::optional<FileIdentity> identity;
    [[nodiscard]] bool HasChanged() const;
  };
  [[nodiscard]] std::optional<Source> FindSource(std::uint32_t version) const;

 private:
  std::shared_ptr<FileVersion> FindCurrent(const FileIdentity& now);
  FileCheck BeginChecks(FileVersion& version, const std::string& path);
  void MarkStale(FileVersion& version);

  FileWatch* watch_ = nullptr;
  OnStale on_stale_ = [](std::uint32_t) {
  };
  struct Entry {
    std::weak_ptr<FileVersion> version;
    std::uint32_t number = 0;
    bool is_settled = false;
  };
  std::multimap<FileIdentity, Entry> entries_;
  std::vector<std::weak_ptr<FileVersion>> compared_;
  // Outlives the versions, so that a file is not sent again after a temporary
  // return home.
  std::map<FileIdentity, std::uint32_t> settled_numbers_;
  mutable std::mutex mutex_;
  std::map<std::uint32_t, Source> sources_;  // guarded by mutex_
};

}  // namespace ssi

#endif  // SSI_FS_MAPPED_FILE_VERSIONS_H_
