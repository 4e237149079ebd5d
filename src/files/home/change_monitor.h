#ifndef SSI_FILES_HOME_CHANGE_MONITOR_H_
#define SSI_FILES_HOME_CHANGE_MONITOR_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "base/loop.h"
#include "base/unique_fd.h"
#include "fs/file_watch.h"
#include "fs/shared_directories.h"
#include "stand_in/file_versions.h"

namespace ssi {

// Notices changes at home that invalidate what other nodes have cached: lent
// files, mapped files, and the mounts in shared directories. Check runs before
// each reply and signal that home sends, so an invalidation arrives before any
// news of the change. It also runs once a second, for processes that make no
// calls.
//
// Owner:   the job.
// Threads: the loop's.
class ChangeMonitor {
 public:
  // `invalidate` tells all nodes of a stale version, or of
  // session::kMountsChanged.
  ChangeMonitor(Loop& loop, FileVersions::OnStale invalidate);

  [[nodiscard]] FileWatch& watch() { return watch_; }
  [[nodiscard]] const std::shared_ptr<FileVersions>& versions() const {
    return versions_;
  }

  // A process has left home, and may use `directories`.
  void Start(const SharedDirectories& directories);
  void Check();

  // A further check, which returns stale versions and runs while the result is
  // held.
  using Probe = std::function<std::vector<std::uint32_t>()>;
  [[nodiscard]] std::shared_ptr<const Probe> AddProbe(Probe probe);

 private:
  void StartTimer();
  void CheckMounts();

  FileVersions::OnStale invalidate_;
  FileWatch watch_;
  std::shared_ptr<FileVersions> versions_;
  std::vector<std::weak_ptr<const Probe>> probes_;
  SharedDirectories directories_;
  UniqueFd mountinfo_;
  std::set<std::uint64_t> mounts_;  // above and below those folders
  Timer timer_;
};

}  // namespace ssi

#endif  // SSI_FILES_HOME_CHANGE_MONITOR_H_
