// Writes the log of a task host. An event is in the file before home hears of
// it, and reaches the file server within a second: a result is lost, and its
// task repeated, only if both nodes fail within that time.
#ifndef SSI_TASKS_HOST_HOST_LOG_H_
#define SSI_TASKS_HOST_HOST_LOG_H_

#include <optional>
#include <string>

#include "base/loop.h"
#include "checkpoint/undo/log/record_file.h"
#include "tasks/tasks.pb.h"

namespace ssi::tasks {

// Owner:  TaskHost.
// Errors: events that do not fit on the disk are kept, and written later.
class HostLog {
 public:
  explicit HostLog(Loop& loop) : timer_(loop) {}

  Status Create(const std::string& path);
  [[nodiscard]] bool exists() const { return file_.has_value(); }

  void Add(const TaskEvent& event);
  Status Sync();

 private:
  void SyncSoon();

  std::optional<undo::RecordWriter> file_;
  Timer timer_;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOST_HOST_LOG_H_
