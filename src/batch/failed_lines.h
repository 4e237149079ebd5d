#ifndef SSI_BATCH_FAILED_LINES_H_
#define SSI_BATCH_FAILED_LINES_H_

#include <string>

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi::batch {

// The file of the lines that failed or were not run, for another batch. Written
// as they fail: what kills this program leaves it. Where there are none, the
// file is removed in the end.
//
// Owner: the batch.
class FailedLines {
 public:
  // Keeps nothing.
  FailedLines() = default;
  // Empties the file at `path`, which must not be `source`: where the lines
  // come from. kDenied while another batch has it.
  static Result<FailedLines> Open(const std::string& path,
                                  const std::string& source);
  FailedLines(FailedLines&&) = default;
  FailedLines& operator=(FailedLines&&) = default;
  FailedLines(const FailedLines&) = delete;
  FailedLines& operator=(const FailedLines&) = delete;
  ~FailedLines() { Close(); }

  Status Add(const std::string& line);
  // Removes the file if it is empty; no more is kept.
  void Close();
  // Empty where it keeps nothing.
  [[nodiscard]] const std::string& path() const { return path_; }
  // Its file system has no locks: another batch may have it, too.
  [[nodiscard]] bool lacks_lock() const { return lacks_lock_; }

 private:
  Status OpenAlone();

  std::string path_;
  UniqueFd file_;
  bool lacks_lock_ = false;
};

// FailedLines::Open, with an error that says what to do. Where the file has no
// lock, that is said on standard error.
Result<FailedLines> OpenForUser(const std::string& path,
                                const std::string& source);

}  // namespace ssi::batch

#endif  // SSI_BATCH_FAILED_LINES_H_
