// What the run directory keeps of a requeued task between its attempts: the
// number of its runs and, after a cancellation, its output.
#ifndef SSI_TASKS_HOME_REQUEUED_RUNS_H_
#define SSI_TASKS_HOME_REQUEUED_RUNS_H_

#include "tasks/home/task_table.h"
#include "tasks/run_directory.h"

namespace ssi::tasks {

// Owner: DirectExecutor, under --requeue.
class RequeuedRuns {
 public:
  explicit RequeuedRuns(const RunDirectory& run) : run_(run) {}

  void OnAttempt(DirectTask& task) const;
  // Adds the output of its earlier runs to an `end` that no host has reported.
  void OnEnded(const DirectTask& task, TaskEvent& end);

  // The tasks that --resume would continue.
  [[nodiscard]] std::size_t cancelled() const { return cancelled_; }

 private:
  [[nodiscard]] std::string CountFile(const DirectTask& task) const;

  const RunDirectory& run_;
  std::size_t cancelled_ = 0;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_REQUEUED_RUNS_H_
