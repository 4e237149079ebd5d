// The file of --joblog: a row for each finished line, in GNU parallel's
// columns.
#ifndef SSI_TASKS_BATCH_JOB_LOG_H_
#define SSI_TASKS_BATCH_JOB_LOG_H_

#include <cstdint>
#include <deque>
#include <string>

#include "base/result.h"
#include "base/unique_fd.h"
#include "tasks/batch/executor.h"

namespace ssi::batch {

// Returns the row without its newline. `printed` counts bytes of output.
std::string JobLogRow(const Task& task, const TaskResult& result,
                      std::uint64_t printed);

class JobLog {
 public:
  // Truncates the file, unless `name` begins with "+" or the run `continues` an
  // earlier one. With an empty name, nothing is logged. `source` is as for
  // OpenLineCopy().
  static Result<JobLog> Open(const std::string& name, const std::string& source,
                             bool continues);
  static std::string PathIn(const std::string& name) {
    return name.substr(name.starts_with('+') ? 1 : 0);
  }

  // Skips a row that the earlier run has written.
  Status Add(const std::string& row);
  // True if the file is that of an earlier run.
  [[nodiscard]] bool continued() const { return !old_rows_.empty(); }
  [[nodiscard]] const UniqueFd& file() const { return file_; }

 private:
  Status ReadOldRows();

  std::string path_;
  UniqueFd file_;
  std::deque<std::uint64_t> old_rows_;  // sorted hashes
};

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_JOB_LOG_H_
