// The checkpoints of one start of a task: what they cost, how much they have
// preserved, and when an allocation calls for the next. Pure; all times count
// from the start.
#ifndef SSI_TASKS_HOST_SAVE_HISTORY_H_
#define SSI_TASKS_HOST_SAVE_HISTORY_H_

#include <cstdint>
#include <optional>
#include <string>

#include "base/clock.h"
#include "tasks/tasks.pb.h"

namespace ssi::tasks {

// Returns how far the interval of checkpoints may grow in an allocation of this
// length, which is zero if unknown.
Nanos LongestInterval(Nanos allocation);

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
  // which also shields it, and then at growing intervals until they reach
  // `every`. The first waits longer for much `memory`, and if other tasks have
  // finished within `short_task_time`.
  [[nodiscard]] std::optional<Nanos> NextCheckpoint(
      Nanos every, std::uint64_t memory, Nanos short_task_time) const;
  void Describe(Nanos now, TaskEvent& end) const;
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

#endif  // SSI_TASKS_HOST_SAVE_HISTORY_H_
