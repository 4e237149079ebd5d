// Computes the offsets for a job's time namespace, so that a restored job's
// clocks continue from their checkpointed values. Used by JobNamespaces.
#ifndef SSI_CHECKPOINT_SPACE_TIME_NAMESPACE_H_
#define SSI_CHECKPOINT_SPACE_TIME_NAMESPACE_H_

#include <chrono>
#include <string>
#include <string_view>

#include "base/result.h"

namespace ssi::checkpoint {

// Values of CLOCK_MONOTONIC and CLOCK_BOOTTIME.
struct ClockTimes {
  std::chrono::nanoseconds monotonic{};
  std::chrono::nanoseconds boot{};

  // As seen by this process.
  static ClockTimes Now();
};

// Returns the text for the timens_offsets file (time_namespaces(7)) of a new
// namespace whose clocks are to read `wanted` when this process's read `now`.
// `inherited` is that file's initial text, i.e. this process's offsets.
Result<std::string> OffsetsFor(const ClockTimes& wanted, const ClockTimes& now,
                               std::string_view inherited);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SPACE_TIME_NAMESPACE_H_
