#ifndef SSI_CHECKPOINT_STORE_SCRATCH_DIRECTORY_H_
#define SSI_CHECKPOINT_STORE_SCRATCH_DIRECTORY_H_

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
class ScratchDirectory {
 public:
  static Result<ScratchDirectory> Make();
  // Those of killed processes.
  static void RemoveLeft();
  ~ScratchDirectory();
  ScratchDirectory(ScratchDirectory&& other) noexcept
      : path_(std::exchange(other.path_, "")), lock_(std::move(other.lock_)) {}
  ScratchDirectory& operator=(ScratchDirectory&&) = delete;
  ScratchDirectory(const ScratchDirectory&) = delete;
  ScratchDirectory& operator=(const ScratchDirectory&) = delete;

  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  ScratchDirectory(std::string path, UniqueFd lock)
      : path_(std::move(path)), lock_(std::move(lock)) {}

  std::string path_;
  UniqueFd lock_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STORE_SCRATCH_DIRECTORY_H_
