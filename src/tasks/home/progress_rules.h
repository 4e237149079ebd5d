// Decides when a task, or a whole batch, makes no progress and must stop using
// allocations, and how much time a node must have left for a task. Pure.
#ifndef SSI_TASKS_HOME_PROGRESS_RULES_H_
#define SSI_TASKS_HOME_PROGRESS_RULES_H_

#include <string>

#include "base/clock.h"
#include "tasks/runs/save_history.h"
#include "tasks/tasks.pb.h"

namespace ssi::tasks {

// What a node offers to a task that starts now.
struct NodeTerms {
  Nanos time_left{};  // zero: no limit
  bool in_allocation = false;
  bool in_pool = false;
  bool is_fresh = false;  // no later worker would have much more time
  Nanos joined_at{};
};

// Counts failures in a row. Tries that overlap count once, since one brief
// fault can fail them all.
class FailureRounds {
 public:
  static constexpr unsigned kLimit = 3;

  // Returns whether it counts.
  bool Add(Nanos began_at, Nanos now, const std::string& reason);
  [[nodiscard]] bool AreUsedUp() const { return count_ >= kLimit; }
  [[nodiscard]] const std::string& reason() const { return reason_; }

 private:
  unsigned count_ = 0;
  Nanos counted_at_{};
  std::string reason_;
};

class TaskProgress {
 public:
  void OnStarted(const NodeTerms& terms, Nanos now);
  // For all events of a start. `was_alone`: its host had no other task.
  void OnEvent(const TaskEvent& event, Nanos now, bool was_alone = true);
  // The checkpoints since it began afresh count as none, and so as no progress.
  // Call before the event that ends the start.
  void VoidCheckpoints();

  // Whether the start that ends with `end` has used up an allocation.
  [[nodiscard]] bool HadItsTime(const TaskEvent& end, Nanos now) const;
  [[nodiscard]] bool Fits(const NodeTerms& terms) const;
  // Returns why the task must fail, or "". It may outlast `allocations` - 1.
  [[nodiscard]] std::string WhyHopeless(unsigned allocations) const;

  // Whether it is among the tasks that may be killing their hosts.
  [[nodiscard]] bool IsSuspect() const { return unsaved_.host_deaths >= 2; }
  void ClearSuspicion() { unsaved_.host_deaths = 0; }

  [[nodiscard]] Nanos TimeNeeded() const;
  [[nodiscard]] unsigned losses() const { return unsaved_.losses; }
  [[nodiscard]] const NodeTerms& terms() const { return terms_; }
  [[nodiscard]] Nanos started_at() const { return started_at_; }
  [[nodiscard]] const FailureRounds& restores() const { return restores_; }

 private:
  // What has happened since its last checkpoint.
  struct Unsaved {
    unsigned losses = 0;
    unsigned penalty = 0;
    unsigned outlasted = 0;  // whole allocations
    unsigned host_deaths = 0;
    Nanos longest_run{};
    std::string obstacle;  // to saving it
    std::string last_loss;
  };

  void OnSaved(const TaskEvent& end, Nanos now);
  void OnRequeued(const TaskEvent& end);
  void OnInterrupted(const TaskEvent& end, Nanos now, bool was_alone);

  NodeTerms terms_;
  Nanos started_at_{};
  bool is_running_ = false;  // beyond its restore
  Nanos saved_at_{};         // or started
  Nanos move_time_{};
  Unsaved unsaved_;
  Unsaved before_checkpoints_;  // when it last began afresh
  unsigned idle_penalty_ = 0;   // for saves that have added nothing
  unsigned runs_in_vain_ = 0;   // in a row, under --requeue
  FailureRounds restores_;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_PROGRESS_RULES_H_
