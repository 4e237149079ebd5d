// The clocks of a job's time namespace.
#ifndef SSI_CHECKPOINT_SPACE_SPACE_CLOCKS_H_
#define SSI_CHECKPOINT_SPACE_SPACE_CLOCKS_H_

#include <chrono>
#include <string>
#include <string_view>

#include "base/result.h"

namespace ssi::checkpoint {

// What CLOCK_MONOTONIC and CLOCK_BOOTTIME say.
struct ClockTimes {
  std::chrono::nanoseconds monotonic{};
  std::chrono::nanoseconds boot{};

  // To this process.
  static ClockTimes Now();
};

// What to write to timens_offsets (time_namespaces(7)) of a new namespace so
// that its clocks say `wanted` where this process's say `now`. `inherited`:
// what that file says before, which are this process's own offsets.
Result<std::string> OffsetsFor(const ClockTimes& wanted, const ClockTimes& now,
                               std::string_view inherited);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SPACE_SPACE_CLOCKS_H_
