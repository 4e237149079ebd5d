// Timeouts of a migration and of the link to a remote process, each with its
// rationale. Used by the state machines, the supervisors and whole-job
// migration.
#ifndef SSI_MIGRATION_LIMITS_H_
#define SSI_MIGRATION_LIMITS_H_

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "base/clock.h"

namespace ssi::migration {

// Home: from ASK to ACCEPT. The target checks versions and free memory and
// creates a sandbox, which takes milliseconds. Extended while the node shows
// signs of life.
constexpr Nanos kAskLimit = std::chrono::seconds(5);

// Source: until all threads have stopped. 60 threads take 0.75 ms; a thread
// that exceeds this limit is in an uninterruptible syscall.
constexpr Nanos kFreezeLimit = std::chrono::milliseconds(200);

// Extra time for a thread that is waiting for a CPU. It makes no progress
// meanwhile, so waiting costs nothing. Delays over 200 ms were seen at a load
// of 4 per CPU.
constexpr Nanos kStarvedLimit = std::chrono::seconds(1);

// Source: until all outstanding home calls are cancelled or answered. This
// takes one round trip, unless a syscall at home is uninterruptible.
constexpr Nanos kSettleLimit = std::chrono::seconds(1);

// From FREEZE to READY and HELD, and from GO to RUNNING, the only limit is a
// grace period without progress (progress.h).

// Home kills a process after this long without a link to it. The user can
// override this default.
constexpr Nanos kGracePeriod = std::chrono::seconds(60);

// Whole-job migration: the time that the target may be silent while it restores
// the processes and their memory. Until then the progress rule above applies.
constexpr Nanos JobRestoreLimit(std::uint64_t size) {
  constexpr std::uint64_t kSlowestBytesPerSecond = std::uint64_t{64} << 20U;
  // Capped because `size` is external input and nanoseconds could overflow.
  constexpr std::uint64_t kMaxSeconds = 3600;
  return kGracePeriod + std::chrono::seconds(std::min(
                            size / kSlowestBytesPerSecond, kMaxSeconds));
}

// Clock rates may differ by 2 %, and the last message may be in transit for 2
// s.
constexpr Nanos kTransitMargin = std::chrono::seconds(2);

// A shorter period would not let the watchdog tell a slow link from a dead one.
// A longer one is surely unintended, and would overflow below.
constexpr Nanos kMinGrace = std::chrono::seconds(5);
constexpr Nanos kMaxGrace = std::chrono::hours(24 * 365);
// Clamps a requested grace period. Home and the watchdog both use the result.
constexpr Nanos BoundedGrace(Nanos wish) {
  return std::clamp(wish, kMinGrace, kMaxGrace);
}

// Returns the time after the last received message at which the remote watchdog
// kills the process. The process is then dead before home's grace period ends,
// which starts when nothing that home sent can still arrive.
constexpr Nanos WatchdogTimeoutFor(Nanos grace) {
  return (BoundedGrace(grace) - kTransitMargin) * 100 / 102;
}

// Likewise for the guest supervisor. It acts before its watchdog, which only
// covers a hung supervisor.
constexpr Nanos GuestTimeoutFor(Nanos grace) {
  return WatchdogTimeoutFor(grace) * 9 / 10;
}

// Returns the idle time after which a connection counts as broken; each side
// sends something every second. Shorter than the grace period, to leave time to
// reconnect.
constexpr Nanos IdleTimeoutFor(Nanos grace) {
  return std::clamp<Nanos>(BoundedGrace(grace) / 4, std::chrono::seconds(3),
                           std::chrono::seconds(15));
}

}  // namespace ssi::migration

#endif  // SSI_MIGRATION_LIMITS_H_
