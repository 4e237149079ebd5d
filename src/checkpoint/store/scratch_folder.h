#ifndef SSI_CHECKPOINT_STORE_SCRATCH_FOLDER_H_
#define SSI_CHECKPOINT_STORE_SCRATCH_FOLDER_H_

#include <string>
#include <utility>

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi::checkpoint {

// A folder in memory for what is read again soon, removed with all in it.
//
// Owner:      whoever copies a job.
// Threads:    one.
// Invariants: the folder is locked (flock(2)) as long as this exists. One that
//             is not is of a process that was killed: the next one that is made
//             removes it.
class ScratchFolder {
 public:
  static Result<ScratchFolder> Make();
  // Those of killed processes.
  static void RemoveLeft();
  ~ScratchFolder();
  ScratchFolder(ScratchFolder&& other) noexcept
      : path_(std::exchange(other.path_, "")), lock_(std::move(other.lock_)) {}
  ScratchFolder& operator=(ScratchFolder&&) = delete;
  ScratchFolder(const ScratchFolder&) = delete;
  ScratchFolder& operator=(const ScratchFolder&) = delete;

  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  ScratchFolder(std::string path, UniqueFd lock)
      : path_(std::move(path)), lock_(std::move(lock)) {}

  std::string path_;
  UniqueFd lock_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STORE_SCRATCH_FOLDER_H_
