#include "deputy/clock_wait.h"

#include <algorithm>

namespace ssi {

void ClockWait::Look() {
  // Maximum delay of a terminating signal.
  constexpr Nanos kEvery = std::chrono::milliseconds(50);
  Nanos behind = hooks_.behind();
  // Skip the signal check in the usual case that no wait is needed.
  bool to_end = behind > Nanos(0) && hooks_.to_end();
  if (JudgeStandstill(behind, to_end) == Standstill::kLasts) {
    timer_.Start(std::min(behind, kEvery),
                 [self = shared_from_this()] { self->Look(); });
    return;
  }
  // The hook may destroy the timer, whose callback owns this object.
  auto over = std::move(hooks_.over);
  over(to_end ? Nanos(0) : std::max(behind, Nanos(0)));
}

}  // namespace ssi
