#ifndef SSI_FILES_HOME_JOB_DIRECTORIES_H_
#define SSI_FILES_HOME_JOB_DIRECTORIES_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/worker_threads.h"
#include "base/loop.h"
#include "fs/shared_directories.h"

namespace ssi {

// The folders of a job's home whose files its processes may use where they are,
// if that node sees the same.
//
// Owner:   the job.
// Threads: the loop's; what may wait for a file server is done aside.
class JobDirectories {
 public:
  // For other nodes, which look while somebody has it.
  using Question = std::shared_ptr<const DirectoryQuestion>;
  // Whoever asks keeps this until the answer comes, or wants none.
  using Asker = std::shared_ptr<std::function<void(Question)>>;

  // Those that somebody has `declared`, and what is found by itself.
  // Nobody changes the `static_ones`, which are declared by that.
  JobDirectories(Loop& loop, std::vector<std::string> declared,
             const std::vector<std::string>& static_ones);
  // None at all.
  explicit JobDirectories(Loop& loop) : workers_(loop) {}

  // Null where there is nothing to ask about; perhaps at once.
  Asker Ask(std::function<void(Question)> then);
  [[nodiscard]] const SharedDirectories& directories() const { return directories_; }

 private:
  void OnQuestion(Result<DirectoryQuestion> made);

  std::vector<std::string> paths_;
  std::vector<std::string> static_;
  SharedDirectories directories_;
  bool told_ = false;  // which of them are missing
  std::weak_ptr<const DirectoryQuestion> question_;
  std::vector<std::weak_ptr<std::function<void(Question)>>> waiting_;
  WorkerThreads workers_;
};

}  // namespace ssi

#endif  // SSI_FILES_HOME_JOB_DIRECTORIES_H_
