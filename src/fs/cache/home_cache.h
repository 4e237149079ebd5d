// Home side of the read cache; NodeCache is the remote side. Keeps the current
// version of each file that the job's guests have read, and invalidates it when
// a reader at home could see other contents. CachedReads acquires the versions,
// and ChangeMonitor runs the checks.
#ifndef SSI_FS_CACHE_HOME_CACHE_H_
#define SSI_FS_CACHE_HOME_CACHE_H_

#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/file_system_types.h"
#include "base/loop.h"
#include "base/mounts.h"
#include "base/worker_threads.h"
#include "fs/cache/cached_version.h"
#include "fs/mapped/file_versions.h"
#include "fs/route/file_route.h"
#include "fs/shared/file_watch.h"

namespace ssi {

// How a change is detected:
//
//                      local disk             NFS
//   write(2) at home   inotify                inotify
//   store at home      the writer's open      Check()
//   another client     -                      Check(), once this client knows
//
// A read at home would make the NFS client renew expired attributes. Cached
// reads do not, so a worker thread renews them before they expire.
//
// Owner:   the job's ChangeMonitor.
// Threads: event loop thread only.
class HomeCache {
 public:
  // Nodes can fetch the version's data while a handle exists.
  struct Handle {
    std::shared_ptr<const CachedVersion> version;
    CachedVersion::Fd fd;
    bool is_new = false;  // no node has any of it
  };

  HomeCache(Loop& loop, FileWatch& watch, FileVersions::OnStale on_stale);

  [[nodiscard]] std::shared_ptr<const CachedVersions> versions() const {
    return versions_;
  }

  // Returns the current version of the file behind a link in /proc/PID/fd.
  std::expected<Handle, SlowCause> Acquire(const std::string& link,
                                           const FileSystemType& type);
  void Invalidate(const CachedVersion& version);

  // Whether there are open files whose changes inotify may not report.
  [[nodiscard]] bool NeedsChecks() const { return !open_on_nfs_.empty(); }
  // Each such file costs two system calls.
  void Check(const CachedVersion& version);
  void CheckAll();

 private:
  using Key = std::pair<std::uint64_t, std::uint64_t>;  // device, inode
  using Versions = std::vector<std::shared_ptr<const CachedVersion>>;
  struct Entry {
    std::shared_ptr<CachedVersion> version;
    FileWatch::Watched watched;
    std::optional<Nanos> lifetime;  // of the attributes, on NFS
    Nanos validated_at{};
  };

  static Key KeyOf(const CachedVersion& version);
  Entry* FindEntry(const CachedVersion& version);
  [[nodiscard]] std::shared_ptr<CachedVersion> FindVersion(Key key) const;
  SlowCause Add(Key key, const UniqueFd& file, const FileSystemType& type);
  void Revalidate(const CachedVersion& version, const UniqueFd& file);
  bool MakeRoom();
  void OnEvent(Key key, FileWatch::What what);
  Nanos LifetimeOn(std::uint64_t device);
  void StartTimer();
  void Renew(std::uint64_t device, const Versions& due);

  FileWatch& watch_;
  FileVersions::OnStale on_stale_;
  SystemClock clock_;
  std::shared_ptr<CachedVersions> versions_ =
      std::make_shared<CachedVersions>();
  std::map<Key, Entry> entries_;
  std::set<Key> open_on_nfs_;         // a subset of entries_
  std::set<std::uint64_t> renewing_;  // devices
  Mounts mounts_;
  Nanos mounts_read_at_{};
  Timer timer_;
  WorkerThreads workers_;
};

}  // namespace ssi

#endif  // SSI_FS_CACHE_HOME_CACHE_H_
