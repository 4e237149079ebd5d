// A self-deleting temporary directory, in /dev/shm if possible. Holds the image
// at both ends of a whole-job migration, and that of the self-test.
#ifndef SSI_CHECKPOINT_STORE_SCRATCH_DIRECTORY_H_
#define SSI_CHECKPOINT_STORE_SCRATCH_DIRECTORY_H_

#include <string>
#include <utility>

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi::checkpoint {

// Owner:      the code that writes or receives the image.
// Threads:    one.
// Invariants: the directory is locked (flock(2)) while this object exists. An
//             unlocked one belongs to a killed process, and the next Make()
//             removes it.
class ScratchDirectory {
 public:
  static Result<ScratchDirectory> Make();
  // Removes the directories left by killed processes.
  static void RemoveStale();
  // The same in `place`, which exists only while it has such directories.
  // MakeIn() leaves stale ones alone.
  static Result<ScratchDirectory> MakeIn(const std::string& place);
  static void RemoveStaleIn(const std::string& place);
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
