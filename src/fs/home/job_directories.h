// The directories that a job's home offers for direct access on remote nodes
// (DFSA). Before a migration the deputy gets a query from here, with which the
// target node checks that it sees the same directories
// (fs/shared/shared_directories.h).
#ifndef SSI_FS_HOME_JOB_DIRECTORIES_H_
#define SSI_FS_HOME_JOB_DIRECTORIES_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/worker_threads.h"
#include "fs/shared/shared_directories.h"

namespace ssi {

// Owner:   the job.
// Threads: event loop thread only; work that may block on a file server runs on
//          a worker thread.
class JobDirectories {
 public:
  // The query for other nodes. Must be held until they have checked it.
  using Question = std::shared_ptr<const DirectoryQuestion>;
  // The caller holds this until the callback has run, or drops it to cancel.
  using Asker = std::shared_ptr<std::function<void(Question)>>;

  // Offers the `declared` directories and any that are detected automatically.
  // The `static_ones` are offered too, and are promised not to change. So is
  // the `ssictl mount` that has `mount_source` in the mount table.
  JobDirectories(Loop& loop, std::vector<std::string> declared,
                 const std::vector<std::string>& static_ones,
                 const std::string& mount_source);
  // Offers no directories.
  explicit JobDirectories(Loop& loop) : workers_(loop) {}

  // Calls `then`, possibly at once, with the query, or with null if there is
  // nothing to check.
  Asker Ask(std::function<void(Question)> then);
  [[nodiscard]] const SharedDirectories& directories() const {
    return directories_;
  }

  // Returns the directories that would be offered. Blocks for up to a second.
  [[nodiscard]] SharedDirectories Inspect() const;
  // Handles a kRefusedDirectory frame, and tells the user once.
  void OnRefused(const std::string& node, std::uint64_t state,
                 std::span<const std::byte> path);
  [[nodiscard]] std::span<const std::string> RefusedBy(
      const std::string& node) const;

 private:
  void OnQuestion(Result<DirectoryQuestion> made);

  std::vector<std::string> paths_;
  std::vector<std::string> static_;
  std::string mount_point_;
  SharedDirectories directories_;
  std::map<std::string, std::vector<std::string>> refused_;  // by node
  std::set<std::string> warned_of_;
  bool told_ = false;  // missing directories have been logged
  std::weak_ptr<const DirectoryQuestion> question_;
  std::vector<std::weak_ptr<std::function<void(Question)>>> waiting_;
  WorkerThreads workers_;
};

}  // namespace ssi

#endif  // SSI_FS_HOME_JOB_DIRECTORIES_H_
