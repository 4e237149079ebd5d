// The private TMPDIR of a checkpointable job. A restored job gets the same path
// again. Created by Generations and JobHost.
#ifndef SSI_CHECKPOINT_RESTART_JOB_DIRECTORY_H_
#define SSI_CHECKPOINT_RESTART_JOB_DIRECTORY_H_

#include <string>
#include <utility>

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi {

// The directory is removed with its contents on destruction.
//
// Owner:      Generations or JobHost.
// Threads:    one.
// Invariants: the directory is locked (flock(2)). An unlocked one belongs to a
//             killed relay; after a week, a Make() in the same parent removes
//             it.
class JobDirectory {
 public:
  // $TMPDIR or /tmp, without symbolic links.
  static std::string Parent();
  // Creates a new directory in Parent().
  static Result<JobDirectory> Make();
  // Recreates an earlier path(). Files left there by a killed relay are kept.
  static Result<JobDirectory> MakeAgain(const std::string& path);
  ~JobDirectory();
  JobDirectory(JobDirectory&& other) noexcept
      : path_(std::exchange(other.path_, "")), lock_(std::move(other.lock_)) {}
  JobDirectory& operator=(JobDirectory&& other) noexcept {
    std::swap(path_, other.path_);
    std::swap(lock_, other.lock_);
    return *this;
  }
  JobDirectory(const JobDirectory&) = delete;
  JobDirectory& operator=(const JobDirectory&) = delete;

  [[nodiscard]] const std::string& path() const { return path_; }
  // Call after a refused restart, to keep the contents for the next attempt.
  void KeepContents();
  // Leaves the directory to the job's home node if that may see it too. A lock
  // cannot tell: on NFS, flock(2) of a directory is local to one client.
  void DisownIfShared();
  // False if another relay, on a node that sees the same directory, holds the
  // lock. That relay then removes it.
  [[nodiscard]] bool is_ours() const { return lock_.valid(); }

 private:
  JobDirectory(std::string path, UniqueFd lock)
      : path_(std::move(path)), lock_(std::move(lock)) {}
  static Result<JobDirectory> Lock(std::string path);

  std::string path_;
  UniqueFd lock_;
};

}  // namespace ssi

#endif  // SSI_CHECKPOINT_RESTART_JOB_DIRECTORY_H_
