#ifndef SSI_RELAY_JOB_DIRECTORY_H_
#define SSI_RELAY_JOB_DIRECTORY_H_

#include <string>
#include <utility>

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi {

// The TMPDIR of a job that is saved: a folder of its own, which is removed with
// all in it. A job that goes on has the one of its checkpoint, by the same
// name.
//
// Owner:      the relay's main.
// Threads:    one.
// Invariants: the folder is locked (flock(2)). One that is not is of a relay
//             that was killed; after a week the next one that is made beside it
//             removes it.
class JobDirectory {
 public:
  // $TMPDIR or /tmp, without symbolic links.
  static std::string Parent();
  // Below that.
  static Result<JobDirectory> Make();
  // `path`: what path() was once. What a killed relay has left there stays.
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
  // After a refused restart: what was in it stays for the next attempt.
  void KeepContents();
  // False where another relay has it, on a node that sees the same folder: then
  // it is that one that removes it.
  [[nodiscard]] bool is_ours() const { return lock_.valid(); }

 private:
  JobDirectory(std::string path, UniqueFd lock)
      : path_(std::move(path)), lock_(std::move(lock)) {}
  static Result<JobDirectory> Lock(std::string path);

  std::string path_;
  UniqueFd lock_;
};

}  // namespace ssi

#endif  // SSI_RELAY_JOB_DIRECTORY_H_
