// Keeps the journal's record of which tasks have checkpoints in step with the
// run directory, and notices when those are gone, as after a site's purge.
#ifndef SSI_TASKS_HOME_CHECKPOINT_RECORD_H_
#define SSI_TASKS_HOME_CHECKPOINT_RECORD_H_

#include "tasks/batch/executor.h"
#include "tasks/home/task_table.h"
#include "tasks/run_directory.h"

namespace ssi::tasks {

// Owner: DirectExecutor, which outlives what it lends.
class CheckpointRecord {
 public:
  CheckpointRecord(batch::Executor::Client& client, const RunDirectory& run)
      : client_(client), run_(run) {}

  // Whether the task was cancelled while it could not be saved, and only the
  // journal remembers that. Call before OnAttempt().
  [[nodiscard]] bool TakeVoid(std::uint64_t task);
  void OnAttempt(const batch::Task& task, bool from_checkpoint);
  // Whether the task's next start needs checkpoints that are gone.
  [[nodiscard]] bool IsLost(std::uint64_t task) const;
  void Forget(std::uint64_t task) { Set(task, batch::CheckpointState::kNone); }
  // Call before what is not worth keeping may be removed.
  void ForgetIfWorthless(std::uint64_t task);

  // For the events of the task's current start. After an interruption it also
  // tells `task` what it goes on from.
  void OnEvent(DirectTask& task, const TaskEvent& event);
  // Call once the checkpoints have been disposed of.
  void OnEnded(const DirectTask& task, const TaskEvent& end);

 private:
  void Set(std::uint64_t task, batch::CheckpointState state);
  // If in doubt, a checkpoint.
  [[nodiscard]] SavedTask Inspect(std::uint64_t task) const;
  // Whether an obstacle leaves it nothing to go on from.
  [[nodiscard]] bool IsUnsaved(const DirectTask& task) const;

  batch::Executor::Client& client_;
  const RunDirectory& run_;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_CHECKPOINT_RECORD_H_
