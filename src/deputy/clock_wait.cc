#include "deputy/clock_wait.h"

#include <algorithm>

namespace ssi {

void ClockWait::Look() {
  // Maximum delay of a terminating signal.
  constexpr Nanos kEvery = std::chrono::milliseconds(50);
  Nanos behind = hooks_.behind();
  // Skip the signal check in the usual case that no wait is needed.
  bool is_terminating = behind > Nanos(0) && hooks_.is_terminating();
  if (DecideClockWait(behind, is_terminating) == ClockWaitState::kWaiting) {
    timer_.Start(std::min(behind, kEvery),
                 [self = shared_from_this()] { self->Look(); });
    return;
  }
  // The hook may destroy the timer, whose callback owns this object.
  auto over = std::move(hooks_.over);
  over(is_terminating ? Nanos(0) : std::max(behind, Nanos(0)));
}

}  // namespace ssi
