// Keeps the records from which ssictl shows a batch, also after its end
// (tasks/accounting/files.h).
#ifndef SSI_TASKS_BATCH_RECORDER_H_
#define SSI_TASKS_BATCH_RECORDER_H_

#include <map>
#include <optional>
#include <string>

#include "tasks/accounting/writer.h"
#include "tasks/batch/batch.h"
#include "tasks/batch/queue.h"

namespace ssi::batch {

// Owner:   Batch.
// Threads: event loop thread only.
class Recorder {
 public:
  Recorder(const Options& options, const Queue& queue);

  void OnTaken(const Task& task);
  void OnPutBack(std::uint64_t id) { live_.erase(id); }
  void OnEnded(const Task& task, const TaskResult& result, bool will_retry,
               Executor& executor);
  // Call regularly, and with `is_final` before the executor closes.
  void Write(const Counts& counts, Executor& executor, bool is_final);

 private:
  void Open(Executor& executor);
  void Describe(accounting::Task& record, Executor& executor) const;
  void Add(const accounting::Task& task);

  const Options& options_;
  const Queue& queue_;
  accounting::Batch batch_;
  std::string path_;
  accounting::Writer writer_;
  std::map<std::uint64_t, accounting::Task> live_;
  std::map<accounting::TaskState, std::uint32_t> added_;
  std::optional<Nanos> written_at_;
};

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_RECORDER_H_
