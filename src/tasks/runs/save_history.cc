#include "tasks/runs/save_history.h"

#include <algorithm>
#include <utility>

namespace ssi::tasks {

Nanos LongestInterval(Nanos allocation) {
  constexpr Nanos kLimit = std::chrono::hours(1);
  return allocation > Nanos(0) ? std::min(kLimit, allocation / 4) : kLimit;
}

bool HasAdvanced(const TaskEvent& end) {
  return Nanos(end.saved_time()) >=
         std::max<Nanos>(std::chrono::seconds(1), Nanos(end.move_time()) / 4);
}

void SaveHistory::OnRunning(Nanos now, bool is_restored) {
  running_at_ = saved_until_ = now;
  if (is_restored) {
    tried_at_ = now;
    save_time_ = now;  // a guess
  }
}

void SaveHistory::OnSaved(Nanos now) {
  tried_at_ = now;
  saved_until_ = frozen_at_;
  save_time_ = now - frozen_at_;
  failure_.clear();
}

bool SaveHistory::OnFailed(Nanos now, const std::string& reason) {
  tried_at_ = now;
  return std::exchange(failure_, reason).empty();
}

std::optional<Nanos> SaveHistory::NextCheckpoint(Nanos every,
                                                 std::uint64_t memory,
                                                 Nanos short_task_time) const {
  using std::chrono::seconds;
  if (!tried_at_) {
    constexpr std::uint64_t kBytesPerSecond = 50 << 20;
    const Nanos delay = seconds(2 + memory / kBytesPerSecond);
    return std::min(kLongestDelay, std::max(delay, short_task_time * 3 / 2));
  }
  // Saving takes at most a tenth of the time.
  const auto pause =
      std::max<Nanos>({seconds(15), *tried_at_, 10 * save_time_});
  return pause < every ? std::optional(*tried_at_ + pause) : std::nullopt;
}

void SaveHistory::Describe(Nanos now, TaskEvent& end) const {
  const Nanos restore_time = running_at_ == Nanos(0) ? now : running_at_;
  end.set_saved_time((saved_until_ - running_at_).count());
  end.set_unsaved_time((now - saved_until_).count());
  end.set_move_time((save_time_ + std::max(save_time_, restore_time)).count());
  end.set_not_saved(failure_);
}

}  // namespace ssi::tasks
