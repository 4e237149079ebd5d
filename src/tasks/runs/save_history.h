// The checkpoints of one start of a task: what they cost, how much they have
// preserved, and when an allocation calls for the next. Pure; all times count
// from the start.
#ifndef SSI_TASKS_RUNS_SAVE_HISTORY_H_
#define SSI_TASKS_RUNS_SAVE_HISTORY_H_

#include <cstdint>
#include <optional>
#include <string>

#include "base/clock.h"
#include "tasks/tasks.pb.h"

namespace ssi::tasks {

// Returns how far the interval of checkpoints may grow in an allocation of this
// length, which is zero if unknown.
Nanos LongestInterval(Nanos allocation);

// Whether a start that ends as SAVED has run for long enough to be worth it.
bool HasAdvanced(const TaskEvent& end);

// Tells from the lines that have run on a host whether the next is worth a
// checkpoint zero.
class LineLengths {
 public:
  // A line without checkpoint zero is saved when it has run for this long.
  static constexpr Nanos kLongestUnsaved = std::chrono::seconds(2);

  // For a line that has ended, or has outlasted kLongestUnsaved.
  void Add(Nanos run_time) {
    short_in_a_row_ = run_time < kShort ? short_in_a_row_ + 1 : 0;
  }
  [[nodiscard]] bool AreShort() const { return short_in_a_row_ >= kProof; }

 private:
  static constexpr Nanos kShort = std::chrono::milliseconds(500);
  static constexpr std::uint64_t kProof = 3;

  std::uint64_t short_in_a_row_ = 0;
};

// The saves that have failed since the last checkpoint. An obstacle may pass.
class SaveFailures {
 public:
  // Call at each failure.
  bool HaveLasted(Nanos now) {
    since_ = since_.value_or(now);
    return now - *since_ > std::chrono::seconds(20);
  }

 private:
  std::optional<Nanos> since_;
};

class SaveHistory {
 public:
  // The first checkpoint is never put off for longer.
  static constexpr Nanos kLongestDelay = std::chrono::minutes(1);

  void OnRunning(Nanos now, bool is_restored);
  void OnFrozen(Nanos now) { frozen_at_ = now; }
  void OnSaved(Nanos now);
  // Returns whether the last attempt had succeeded.
  bool OnFailed(Nanos now, const std::string& reason);

  // An allocation may end at any time. So a task is saved after a few seconds,
  // and then at growing intervals until they reach
  // `every`. The first waits longer for much `memory`, and if other tasks have
  // finished within `short_task_time`.
  [[nodiscard]] std::optional<Nanos> NextCheckpoint(
      Nanos every, std::uint64_t memory, Nanos short_task_time) const;
  void Describe(Nanos now, TaskEvent& end) const;
  [[nodiscard]] Nanos running_at() const { return running_at_; }
  [[nodiscard]] Nanos saved_until() const { return saved_until_; }

 private:
  Nanos running_at_{};
  Nanos frozen_at_{};
  Nanos saved_until_{};
  Nanos save_time_{};
  std::optional<Nanos> tried_at_;  // or restored
  std::string failure_;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_RUNS_SAVE_HISTORY_H_
