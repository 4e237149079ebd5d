// Polling interval for the per-guest memory limit: the closer a guest is to the
// limit, the sooner GuestSupervisor checks it again.
#ifndef SSI_REMOTE_MEMORY_POLL_INTERVAL_H_
#define SSI_REMOTE_MEMORY_POLL_INTERVAL_H_

#include <algorithm>
#include <cstdint>

#include "base/clock.h"

namespace ssi {

// Returns the earliest time at which a guest that has `memory` bytes could
// exceed `limit`, clamped so that polling stays cheap.
constexpr Nanos UntilMemoryIsFull(std::uint64_t memory, std::uint64_t limit) {
  constexpr std::uint64_t kBytesPerMs = 4'000'000;
  constexpr std::uint64_t kShortest = 10;
  constexpr std::uint64_t kLongest = 1000;
  std::uint64_t room = limit - std::min(memory, limit);
  return std::chrono::milliseconds(
      std::clamp(room / kBytesPerMs, kShortest, kLongest));
}

}  // namespace ssi

#endif  // SSI_REMOTE_MEMORY_POLL_INTERVAL_H_
