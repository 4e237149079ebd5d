// The attempts that a batch has handed to its direct executor, from their first
// start to their result. Decides which of them goes where, and what follows
// from an event. No I/O.
#ifndef SSI_TASKS_HOME_TASK_TABLE_H_
#define SSI_TASKS_HOME_TASK_TABLE_H_

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tasks/batch/executor.h"
#include "tasks/home/progress_rules.h"
#include "tasks/runs/resume_tries.h"
#include "tasks/tasks.pb.h"

namespace ssi::tasks {

struct DirectTask {
  enum class State : std::uint8_t {
    kDormant,  // saved, until a connection comes for it
    kWaiting,
    kRunning,
    kFinishing,  // its last output is being printed
  };

  [[nodiscard]] bool CanStartOn(const std::string& name) const {
    return (target.empty() || target == name) && !unfit.nodes().contains(name);
  }
  [[nodiscard]] bool HasNoNode() const { return state <= State::kWaiting; }
  // "line 3", "the command" or "job 12_3".
  [[nodiscard]] std::string Name() const;
  // Whether `other`, from a log, is a later start of this attempt.
  [[nodiscard]] bool IsSupersededBy(const StartId& other) const;
  // Takes note of progress that a loss can no longer take away.
  void Account(const TaskEvent& event);
  // Adds an event to `record`. Those from logs may come in any order.
  void Record(const TaskEvent& event, const std::string& on_node, Nanos now);
  // Failures go into `record` once they have lasted.
  void RecordFailedSave(const std::string& reason, Nanos now);
  // Without its number, script and output.
  [[nodiscard]] StartTask NextStart() const;
  // For an end that no host reports.
  [[nodiscard]] TaskEvent EndEvent(TaskEvent::Kind kind, Nanos now) const;
  void Note(Nanos now, const std::string& text);

  batch::Task task;
  State state = State::kWaiting;
  StartId id;                // the current start, or else the next
  std::int32_t index = 0;    // within the batch's task numbers
  std::uint32_t job_id = 0;  // once it has started on a worker
  std::string host;          // of its last start
  std::string node;
  Nanos started_at{};
  Nanos run_time{};

  bool has_checkpoint = false;  // other than checkpoint zero
  bool has_zero = false;        // only that, when it was last interrupted
  TaskProgress progress;
  std::string lost_on;                   // the host that last interrupted it
  std::deque<std::string> cut_short_on;  // the latest nodes that ended early
  std::string not_saved;  // the last reason reported for this start
  SaveFailures save_failures;
  unsigned moves = 0;
  unsigned runs = 0;  // starts that have become RUNNING
  unsigned inherited_runs =
      0;               // those of earlier attempts or an earlier ssirun
  std::string target;  // from `ssictl migrate`
  ResumeTries unfit;
  Nanos taken_at{};           // CLOCK_MONOTONIC
  bool has_run = false;       // under this ssirun
  bool is_cancelled = false;  // by `ssictl cancel`; it does not start again
  bool must_start_over = false;
  unsigned starts_over = 0;

  TaskUsage usage;
  double earlier_cpu_seconds = 0;
  accounting::Task record;  // what the hosts' events have told
  std::deque<wire::HistoryEntry> history;
};

class TaskTable {
 public:
  // The task waits behind all others.
  DirectTask& Add(batch::Task task);
  void Remove(std::uint64_t id);
  [[nodiscard]] DirectTask* Find(std::uint64_t id);
  [[nodiscard]] DirectTask* FindByIndex(std::int32_t index);

  [[nodiscard]] const DirectTask* First() const {
    return waiting_.empty() ? nullptr : waiting_.front();
  }
  // Returns the first waiting task that can start there.
  [[nodiscard]] DirectTask* NextFor(
      const std::string& node,
      const std::function<bool(const DirectTask&)>& filter = nullptr);
  void OnStarted(DirectTask& task, const std::string& host,
                 const std::string& node);
  // For an event that ends a start but not the attempt. The task goes first.
  void Requeue(DirectTask& task, const TaskEvent& end);
  void OnFinishing(DirectTask& task);
  // These two change a task between kWaiting and kDormant.
  void MakeDormant(DirectTask& task);
  void Wake(DirectTask& task);

  [[nodiscard]] const std::map<std::uint64_t, DirectTask>& all() const {
    return tasks_;
  }
  [[nodiscard]] const std::deque<DirectTask*>& waiting() const {
    return waiting_;
  }

  [[nodiscard]] const std::set<DirectTask*>& dormant() const {
    return dormant_;
  }

 private:
  std::map<std::uint64_t, DirectTask> tasks_;
  std::map<std::int32_t, DirectTask*> by_index_;
  std::deque<DirectTask*> waiting_;
  std::set<DirectTask*> dormant_;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_TASK_TABLE_H_
