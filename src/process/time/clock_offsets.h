#ifndef SSI_PROCESS_TIME_CLOCK_OFFSETS_H_
#define SSI_PROCESS_TIME_CLOCK_OFFSETS_H_

#include <time.h>

#include <chrono>

#include "base/clock.h"

namespace ssi {

// How far the clocks that a time namespace can shift are ahead of others.
struct ClockOffsets {
  Nanos monotonic{};
  Nanos boot{};

  [[nodiscard]] constexpr Nanos Of(clockid_t clock) const {
    switch (clock) {
      case CLOCK_MONOTONIC:
      case CLOCK_MONOTONIC_RAW:
      case CLOCK_MONOTONIC_COARSE:
        return monotonic;
      case CLOCK_BOOTTIME:
        return boot;
      default:
        return {};
    }
  }
  bool operator==(const ClockOffsets&) const = default;
};

// Its nanoseconds are never negative.
constexpr timespec TimespecOf(Nanos time) {
  const auto seconds = std::chrono::floor<std::chrono::seconds>(time);
  return {seconds.count(), (time - seconds).count()};
}

}  // namespace ssi

#endif  // SSI_PROCESS_TIME_CLOCK_OFFSETS_H_
