// Offsets of the monotonic and boot-time clocks, as in time_namespaces(7). The
// guest's sandbox applies them, or else its vDSO trampolines (vdso.h) and
// remote/calls do.
#ifndef SSI_PROCESS_TIME_CLOCK_OFFSETS_H_
#define SSI_PROCESS_TIME_CLOCK_OFFSETS_H_

#include <time.h>

#include <chrono>

#include "base/clock.h"

namespace ssi {

// A positive offset puts a clock ahead.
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

}  // namespace ssi

#endif  // SSI_PROCESS_TIME_CLOCK_OFFSETS_H_
