#ifndef SSI_RELAY_JOB_FOLDER_H_
#define SSI_RELAY_JOB_FOLDER_H_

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
class JobFolder {
 public:
  // $TMPDIR or /tmp, without symbolic links.
  static std::string Parent();
  // Below that.
  static Result<JobFolder> Make();
  // `path`: what path() was once. What a killed relay has left there stays.
  static Result<JobFolder> MakeAgain(const std::string& path);
  ~JobFolder();
  JobFolder(JobFolder&& other) noexcept
      : path_(std::exchange(other.path_, "")), lock_(std::move(other.lock_)) {}
  JobFolder& operator=(JobFolder&& other) noexcept {
    std::swap(path_, other.path_);
    std::swap(lock_, other.lock_);
    return *this;
  }
  JobFolder(const JobFolder&) = delete;
  JobFolder& operator=(const JobFolder&) = delete;

  [[nodiscard]] const std::string& path() const { return path_; }
  // After a refused restart: what was in it stays for the next attempt.
  void KeepContents();
  // False where another relay has it, on a node that sees the same folder: then
  // it is that one that removes it.
  [[nodiscard]] bool is_ours() const { return lock_.valid(); }

 private:
  JobFolder(std::string path, UniqueFd lock)
      : path_(std::move(path)), lock_(std::move(lock)) {}
  static Result<JobFolder> Lock(std::string path);

  std::string path_;
  UniqueFd lock_;
};

}  // namespace ssi

#endif  // SSI_RELAY_JOB_FOLDER_H_
