// Applies progress_rules.h to a batch: which node may take a waiting task,
// which task must fail, and when the batch must stop. No I/O.
#ifndef SSI_TASKS_HOME_TRIAGE_H_
#define SSI_TASKS_HOME_TRIAGE_H_

#include <string>

#include "tasks/home/node_health.h"
#include "tasks/home/task_table.h"
#include "tasks/home/worker_set.h"

namespace ssi::tasks {

// Owner: DirectExecutor, which outlives everything that it lends.
class Triage {
 public:
  Triage(const Options& options, TaskTable& tasks, const WorkerSet& workers,
         const NodeHealth& health)
      : options_(options), tasks_(tasks), workers_(workers), health_(health) {}

  [[nodiscard]] bool MayStartOn(const DirectTask& task,
                                const std::string& node) const;
  // Returns the first waiting task that may start there.
  [[nodiscard]] DirectTask* NextFor(const std::string& node) const;
  [[nodiscard]] std::size_t CountFor(const std::string& node) const;
  // Whether there are usable nodes, and the task needs another one.
  [[nodiscard]] bool NeedsOtherNode(const DirectTask& task) const;

  void OnEvent(DirectTask& task, const Worker& worker, TaskEvent event);
  // Returns why a waiting task fails now, or "".
  std::string Review(DirectTask& task);

  // Whether a task still runs whose line has been edited or cancelled. Its
  // successor would write to the same files.
  [[nodiscard]] bool HasStrayTasks() const;
  // False while line after line fails for lack of progress.
  [[nodiscard]] bool AdmitsLines() const { return !failures_.AreUsedUp(); }
  // Returns why a batch with work left fails now, or "".
  [[nodiscard]] std::string WhyBatchFails() const;

 private:
  [[nodiscard]] bool HasTime(const DirectTask& task,
                             const std::string& node) const;
  [[nodiscard]] bool PrefersOtherNode(const DirectTask& task,
                                      const std::string& node) const;
  [[nodiscard]] bool CannotResume(const DirectTask& task) const;
  std::string ReviewUnfit(DirectTask& task) const;
  void OnHopeless(const DirectTask& task, const std::string& reason);

  const Options& options_;
  TaskTable& tasks_;
  const WorkerSet& workers_;
  const NodeHealth& health_;
  SystemClock clock_;
  FailureRounds failures_;  // since a task has last finished or advanced
  unsigned allocations_per_task_ = 2;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_TRIAGE_H_
