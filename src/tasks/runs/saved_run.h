// One start of a task that ssi saves: its relay, and the checkpoints that an
// allocation calls for before the periodic ones begin.
#ifndef SSI_TASKS_RUNS_SAVED_RUN_H_
#define SSI_TASKS_RUNS_SAVED_RUN_H_

#include <functional>
#include <memory>
#include <optional>

#include "tasks/relay/task_relay.h"
#include "tasks/runs/process_usage.h"
#include "tasks/runs/save_history.h"

namespace ssi::tasks {

// Owner:   a HostedTask, or the runner of a submitted job.
// Threads: event loop thread only.
class SavedRun {
 public:
  // `age` returns the time since this start. `history` outlives the run, and is
  // up to date when a hook is called.
  static Result<std::unique_ptr<SavedRun>> Start(Loop& loop,
                                                 const TaskRelay::Spec& spec,
                                                 TaskRelay::Hooks hooks,
                                                 SaveHistory& history,
                                                 std::function<Nanos()> age);
  SavedRun(TaskRelay::Hooks hooks, SaveHistory& history,
           std::function<Nanos()> age)
      : hooks_(std::move(hooks)), history_(history), age_(std::move(age)) {}

  [[nodiscard]] TaskRelay& relay() const { return *relay_; }

  // Call every second in an allocation. See SaveHistory::NextCheckpoint().
  void CheckpointIfDue(Nanos short_task_time);
  void CheckpointInTurn();
  // Either on_ended follows, or `failed` does and the task runs on.
  void SaveAndStop(std::function<void(const Error&)> failed);

  // Whether a SIGTERM for all processes of the node may have changed the task,
  // or have ended it with `wait_status`.
  [[nodiscard]] bool IsExposedToSigterm(int wait_status) const;
  [[nodiscard]] ProcessUsage Usage() const;
  // Its memory and private files.
  [[nodiscard]] std::uint64_t BytesToSave() const;

  // Sends a signal that the task's shield does not take for the batch system's.
  static void Signal(pid_t process, int signal);

 private:
  TaskRelay::Hooks RecordingHooks();

  TaskRelay::Hooks hooks_;
  SaveHistory& history_;
  std::function<Nanos()> age_;
  Nanos every_{};
  bool awaits_turn_ = false;
  // Set while it is frozen, when the forks for its snapshots would count too.
  std::optional<std::uint64_t> frozen_memory_;
  std::unique_ptr<TaskRelay> relay_;
};

// By SIGTERM or SIGKILL, as when its node shuts down.
bool WasTerminated(int wait_status);

// The advice that follows a warning that a task cannot be saved.
std::string AdviceToSaveItself();

}  // namespace ssi::tasks

#endif  // SSI_TASKS_RUNS_SAVED_RUN_H_
