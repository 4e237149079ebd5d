// Detects changes at home that invalidate what other nodes have cached: files
// that are read or mapped, and the mounts in shared directories. Uses
// inotify(7) and poll(2) on /proc/self/mountinfo. The deputies of a job share
// one instance.
#ifndef SSI_FS_HOME_CHANGE_MONITOR_H_
#define SSI_FS_HOME_CHANGE_MONITOR_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "base/loop.h"
#include "base/unique_fd.h"
#include "fs/cache/cached_reads.h"
#include "fs/cache/home_cache.h"
#include "fs/mapped/file_versions.h"
#include "fs/shared/file_watch.h"
#include "fs/shared/shared_directories.h"

namespace ssi {

// Check() runs before each reply and signal that home sends, so an invalidation
// arrives before any other evidence of the change. It also runs once a second,
// for processes that make no calls.
//
// Owner:   the job.
// Threads: event loop thread only.
class ChangeMonitor {
 public:
  // `invalidate` sends a stale version, or session::kMountsChanged, to all
  // nodes.
  ChangeMonitor(Loop& loop, FileVersions::OnStale invalidate);

  [[nodiscard]] HomeCache& cache() { return cache_; }
  [[nodiscard]] const std::shared_ptr<FileVersions>& versions() const {
    return versions_;
  }

  [[nodiscard]] bool LacksInotify() const { return watch_.LacksInstance(); }

  // Called when a process that may use `directories` has left home.
  void Start(const SharedDirectories& directories);
  // Before a message to one process, `receiver` spares the checks of cached
  // files that cannot concern it.
  void Check(const CachedReads* receiver = nullptr);

  // An additional check that returns stale versions. It stays active while the
  // caller holds the result of AddProbe.
  using Probe = std::function<std::vector<std::uint32_t>()>;
  [[nodiscard]] std::shared_ptr<const Probe> AddProbe(Probe probe);

 private:
  void StartTimer();
  void CheckMounts();

  FileVersions::OnStale invalidate_;
  FileWatch watch_;
  std::shared_ptr<FileVersions> versions_;
  HomeCache cache_;
  std::vector<std::weak_ptr<const Probe>> probes_;
  SharedDirectories directories_;
  UniqueFd mountinfo_;
  std::set<std::uint64_t> mounts_;  // mounts above and below directories_
  Timer timer_;
};

}  // namespace ssi

#endif  // SSI_FS_HOME_CHANGE_MONITOR_H_
