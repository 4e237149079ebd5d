// Keeps the record of which tasks have checkpoints in step with the
// run directory, and notices when those are gone, as after a site's purge.
#ifndef SSI_TASKS_RUNS_CHECKPOINT_RECORD_H_
#define SSI_TASKS_RUNS_CHECKPOINT_RECORD_H_

#include "tasks/batch/executor.h"
#include "tasks/run_directory.h"

namespace ssi::tasks {

// Owner: DirectExecutor or a runner, which outlives what it lends.
class CheckpointRecord {
 public:
  CheckpointRecord(batch::RunRecord& client, const RunDirectory& run)
      : client_(client), run_(run) {}

  // Whether the task was cancelled while it could not be saved, and only the
  // journal remembers that. Call before OnAttempt().
  [[nodiscard]] bool TakeVoid(std::uint64_t task);
  void OnAttempt(std::uint64_t task, std::uint32_t attempt,
                 bool from_checkpoint);
  // Whether the task's next start needs checkpoints that are gone.
  [[nodiscard]] bool IsLost(std::uint64_t task) const;
  [[nodiscard]] std::string WhyLost() const;
  void Forget(std::uint64_t task) { Set(task, batch::CheckpointState::kNone); }
  // Call before what is not worth keeping may be removed.
  void ForgetIfWorthless(std::uint64_t task);

  void OnSaved(std::uint64_t task) {
    Set(task, batch::CheckpointState::kSaved);
  }
  // Returns what the task goes on from.
  SavedTask OnInterrupted(std::uint64_t task);
  // Whether a task that has run has nothing to go on from, because of an
  // obstacle. `was_refused`: its last save has failed.
  [[nodiscard]] bool IsUnsaved(std::uint64_t task, bool was_refused) const;
  // Call once the checkpoints have been disposed of.
  void OnEnded(const TaskEvent& end, bool is_unsaved);

  // Removes the run directory, but for what a later run needs, and says what
  // that is.
  void Close(bool keeps_zeros);
  void TellOfFailed();

 private:
  void Set(std::uint64_t task, batch::CheckpointState state);
  // If in doubt, a checkpoint.
  [[nodiscard]] SavedTask Inspect(std::uint64_t task) const;
  void Remove(std::size_t zeros);

  batch::RunRecord& client_;
  const RunDirectory& run_;
};

// What a task does after an interruption, as in "it starts again". Pure.
const char* DescribeNextStart(bool has_checkpoint, bool has_zero);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_RUNS_CHECKPOINT_RECORD_H_
