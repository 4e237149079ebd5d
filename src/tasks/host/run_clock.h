// Measures the time in which a task host's tasks can run. It stands still while
// the batch system has suspended the node.
#ifndef SSI_TASKS_HOST_RUN_CLOCK_H_
#define SSI_TASKS_HOST_RUN_CLOCK_H_

#include <optional>

#include "base/clock.h"

namespace ssi::tasks {

class RunClock {
 public:
  [[nodiscard]] Nanos Now() const {
    return suspended_at_.value_or(SystemClock().Monotonic() - skipped_);
  }
  // Both may be repeated.
  void Suspend() { suspended_at_ = Now(); }
  void Resume() {
    if (suspended_at_) {
      skipped_ = SystemClock().Monotonic() - *suspended_at_;
      suspended_at_.reset();
    }
  }

 private:
  std::optional<Nanos> suspended_at_;
  Nanos skipped_{};
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOST_RUN_CLOCK_H_
