// Tells the user what happens to direct tasks, without a message for each of a
// thousand tasks that meet the same fate.
#ifndef SSI_TASKS_HOME_REPORTER_H_
#define SSI_TASKS_HOME_REPORTER_H_

#include <map>
#include <set>
#include <string>

#include "tasks/batch/executor.h"
#include "tasks/home/task_table.h"
#include "tasks/home/triage.h"
#include "tasks/home/worker_set.h"

namespace ssi::tasks {

// Owner: DirectExecutor, which outlives everything that it lends.
class Reporter {
 public:
  Reporter(batch::Executor::Client& client, const Options& options,
           const WorkerSet& workers, const Triage& triage)
      : client_(client),
        options_(options),
        workers_(workers),
        triage_(triage) {}

  // Both add to the task's history. Note() prints only under --verbose.
  void Note(DirectTask& task, const std::string& text);
  void Warn(DirectTask& task, const std::string& text);

  void OnStartedOver(DirectTask& task);
  void OnRequeued(DirectTask& task, const TaskEvent& end);
  void OnNotSaved(DirectTask& task, const std::string& reason);
  void SuggestRequeue();
  void OnRefused(const std::string& node, const std::string& reason);
  void OnReady(const Worker& worker, const Welcome& welcome,
               const CallerPaths& caller);
  // Reports unreachable nodes, and a `shortage` that lasts.
  void Look(const std::string& shortage);

  // Call at the end of the batch.
  void Conclude();

  void Describe(const TaskTable& tasks, wire::BatchStatus& status) const;

  // Return what a task waits for. `task` is null for a line that has not run.
  // The first returns "" if that is just its turn.
  [[nodiscard]] std::string Shortage(const DirectTask* task) const;
  [[nodiscard]] std::string WaitsFor(const DirectTask* task) const;

 private:
  // Returns what `text` has in common with the same news of another worker.
  [[nodiscard]] std::string KindOf(std::string text,
                                   const std::string& node) const;
  // Prints ever fewer of the messages of one kind.
  void SayRarely(const std::string& text, const std::string& node = "");

  batch::Executor::Client& client_;
  const Options& options_;
  const WorkerSet& workers_;
  const Triage& triage_;
  SystemClock clock_;
  std::map<std::string, unsigned> repeats_;
  std::set<std::uint64_t> started_again_;  // tasks
  std::set<std::string> unreachable_;      // hosts
  std::string shortage_;                   // its kind
  Nanos shortage_since_{};
  Nanos report_after_{};  // from then
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_REPORTER_H_
