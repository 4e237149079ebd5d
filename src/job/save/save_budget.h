// Keeps the saves that follow outside effects within a tenth of a job's run
// time. Pure.
#ifndef SSI_JOB_SAVE_SAVE_BUDGET_H_
#define SSI_JOB_SAVE_SAVE_BUDGET_H_

#include <algorithm>

#include "base/clock.h"
#include "checkpoint/undo/log/save_need.h"

namespace ssi {

// A token bucket, kept as the time at which it has room for the next save.
class SaveBudget {
 public:
  // Short tasks end before a save would pay.
  explicit SaveBudget(Nanos now) : free_at_(now + kFirstDelay) {}

  // What cannot be repeated may borrow from the future.
  [[nodiscard]] Nanos Delay(undo::SaveNeed need, Nanos now) const {
    const Nanos loan = need == undo::SaveNeed::kIrrevocable ? kBurst : Nanos(0);
    return std::max(free_at_ - loan - now, Nanos(0));
  }

  void OnSaved(Nanos duration, Nanos now) {
    Charge(std::max(duration, kLeastCost), now);
  }
  void OnFailed(Nanos duration, Nanos now) { Charge(duration, now); }

 private:
  static constexpr int kRunTimePerSave = 10;
  static constexpr Nanos kFirstDelay = std::chrono::seconds(10);
  static constexpr Nanos kBurst = std::chrono::minutes(2);
  // Even a quick save loads the file server, and an array has many jobs.
  static constexpr Nanos kLeastCost = std::chrono::seconds(2);

  void Charge(Nanos cost, Nanos now) {
    free_at_ = std::max(free_at_, now - kBurst) + kRunTimePerSave * cost;
  }

  Nanos free_at_;
};

}  // namespace ssi

#endif  // SSI_JOB_SAVE_SAVE_BUDGET_H_
