// Writes the records of one batch (files.h).
#ifndef SSI_TASKS_ACCOUNTING_WRITER_H_
#define SSI_TASKS_ACCOUNTING_WRITER_H_

#include <string>

#include "tasks/accounting/accounting.pb.h"
#include "tasks/accounting/states.h"

namespace ssi::accounting {

// Errors: a failed write loses only the record.
class Writer {
 public:
  explicit Writer(std::string directory) : directory_(std::move(directory)) {}

  // For a task that has not begun, or has ended. Buffered until Write().
  void Add(const Task& task);
  // `batch` has the other tasks. Rarely writes what has not changed.
  void Write(Batch batch);

 private:
  std::string directory_;
  std::string buffer_;
  std::size_t written_hash_ = 0;
  double written_at_ = 0;
};

std::uint32_t CountTasks(const Batch& batch, TaskState state);

// Appends an event, and drops old ones, checkpoints first.
void AddEvent(Task& task, const std::string& kind, const std::string& node,
              double time);

// Returns the time to which a crash would take a running task back.
double UnsavedSince(const Task& task);
// `task` has not ended.
void WarnOfFailingSaves(const Task& task, Batch& batch);

}  // namespace ssi::accounting

#endif  // SSI_TASKS_ACCOUNTING_WRITER_H_
