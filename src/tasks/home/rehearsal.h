// `ssirun --rehearse`: saves and resumes a command twice, saves it once more,
// and reports on each step.
#ifndef SSI_TASKS_HOME_REHEARSAL_H_
#define SSI_TASKS_HOME_REHEARSAL_H_

#include <functional>
#include <string>

#include "base/loop.h"
#include "tasks/batch/executor.h"
#include "tasks/home/options.h"
#include "tasks/run_directory.h"
#include "tasks/tasks.pb.h"

namespace ssi::tasks {

// Owner:   DirectExecutor, which reports only its one task.
// Threads: event loop thread only.
class Rehearsal {
 public:
  // `save` asks the task's host to save and stop it, and returns whether it
  // could.
  Rehearsal(Loop& loop, batch::Executor::Client& client, const Options& options,
            std::function<bool()> save)
      : client_(client),
        options_(options),
        save_(std::move(save)),
        timer_(loop) {}

  // `cannot_save` is why its node saves no task, if so.
  void OnStarted(const std::string& node, const std::string& cannot_save);
  void OnEvent(const TaskEvent& event, const RunDirectory& run);
  void OnNotSaved(const std::string& reason);

  [[nodiscard]] bool is_over() const { return state_ == State::kOver; }

 private:
  enum class State : std::uint8_t { kStarting, kRunning, kSaving, kOver };

  void Enter(State state);
  void SaveAfter(Nanos delay);
  void OnSaved(std::uint64_t task, const RunDirectory& run);
  void Conclude(int status, const std::string& text);
  [[nodiscard]] double SecondsInState() const;

  batch::Executor::Client& client_;
  const Options& options_;
  std::function<bool()> save_;
  Timer timer_;
  State state_ = State::kStarting;
  Nanos entered_at_{};
  std::string node_;
  unsigned saves_ = 0;
  unsigned refusals_ = 0;  // in a row
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_REHEARSAL_H_
