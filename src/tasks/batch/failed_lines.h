// The retry file of a batch: lists the lines that failed or were not run, as
// input for another batch. Locked with flock(2). Written by Ledger.
#ifndef SSI_TASKS_BATCH_FAILED_LINES_H_
#define SSI_TASKS_BATCH_FAILED_LINES_H_

#include <string>

#include "base/result.h"
#include "base/unique_fd.h"
#include "tasks/batch/task_syntax.h"

namespace ssi::batch {

// Lines are written as they fail, so the file is usable even if this process is
// killed. An empty file is removed at the end.
//
// Owner: Ledger.
class FailedLines {
 public:
  // Creates an instance that records nothing.
  FailedLines() = default;
  // Creates or opens `path`, which must not be the batch's input file
  // `source`. Fails with kDenied while another batch has it locked.
  static Result<FailedLines> Open(const std::string& path,
                                  const std::string& source);
  FailedLines(FailedLines&&) = default;
  FailedLines& operator=(FailedLines&&) = default;
  FailedLines(const FailedLines&) = delete;
  FailedLines& operator=(const FailedLines&) = delete;
  ~FailedLines() { Close(); }

  // Removes the lines of an earlier batch.
  Status Clear();
  Status Add(const std::string& line, Barrier before = Barrier::kNone);
  Status Sync();
  // Stops recording, and keeps the file even if it is empty.
  void Keep() { file_.Reset(); }
  // Stops recording, and removes the file if it is empty.
  void Close();
  // Empty if nothing is recorded.
  [[nodiscard]] const std::string& path() const { return path_; }
  // True if the file system has no locks, so another batch may use the file
  // too.
  [[nodiscard]] bool lacks_lock() const { return lacks_lock_; }
  // True for a regular file under a name of its own, unlike /dev/stderr.
  [[nodiscard]] bool is_file() const;
  // Whether is_file() may hold once `path` has been opened.
  static bool MayBeFile(const std::string& path);

 private:
  Status OpenExclusive(const std::string& source);

  std::string path_;
  UniqueFd file_;
  std::string unsynced_;  // for RelockAndRewrite()
  off_t unsynced_at_ = 0;
  bool regular_ = false;
  bool lacks_lock_ = false;
};

// Like FailedLines::Open, but adds advice to the error, and warns on stderr if
// the file cannot be locked.
Result<FailedLines> OpenForUser(const std::string& path,
                                const std::string& source);

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_FAILED_LINES_H_
