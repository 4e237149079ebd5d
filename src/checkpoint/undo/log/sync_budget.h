// A token bucket that limits how often frequent, small changes sync a log.
// Pure.
#ifndef SSI_CHECKPOINT_UNDO_LOG_SYNC_BUDGET_H_
#define SSI_CHECKPOINT_UNDO_LOG_SYNC_BUDGET_H_

#include <algorithm>

#include "base/clock.h"

namespace ssi::undo {

class SyncBudget {
 public:
  static constexpr int kBurst = 32;

  // Returns false during a burst of changes.
  bool Take(Nanos now) {
    full_at_ = std::max(full_at_, now);
    if (full_at_ - now >= kBurst * kInterval) {
      return false;
    }
    full_at_ += kInterval;
    return true;
  }
  void Grant() { full_at_ -= kInterval; }

 private:
  static constexpr Nanos kInterval = std::chrono::milliseconds(200);

  Nanos full_at_{};
};

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_LOG_SYNC_BUDGET_H_
