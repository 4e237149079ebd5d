// Determines when a thread went to sleep, and so the remaining timeout of its
// system call, which the kernel discards or hides when the thread is stopped
// (signal(7)). /proc/TID/sched (CONFIG_SCHED_DEBUG) shows when the thread last
// ran, on its CPU's clock. Used by Freeze() and by checkpoints.
#ifndef SSI_SUPERVISOR_WAITS_LAST_SLEEP_H_
#define SSI_SUPERVISOR_WAITS_LAST_SLEEP_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>

#include "base/clock.h"
#include "base/ids.h"

namespace ssi::waits {

struct SchedSample {
  Nanos ran{};               // when it last ran, by the clock of its CPU
  std::uint64_t sleeps = 0;  // voluntary context switches
  std::int64_t cpu = -1;     // not set by ParseSched
};
std::optional<SchedSample> ParseSched(std::string_view text);
std::optional<SchedSample> ReadSched(HostPid thread);

// Call once a thread that slept at `before` has stopped. Returns how long it
// had slept: never too much, and too little only if the sleep was interrupted
// earlier. Returns nullopt if the thread has run in between, or is on another
// CPU, whose clock may differ.
std::optional<Nanos> SleptUntilStop(HostPid thread, const SchedSample& before);

// Converts the times at which threads went to sleep to CLOCK_MONOTONIC. Unlike
// SleptUntilStop this works across CPUs, but takes too long for a freeze.
//
// Owner:   the caller's stack.
// Threads: one. It runs briefly on each CPU on which a thread last ran, because
//          the scheduler clocks differ between CPUs.
class SleepTimes {
 public:
  // The result is never too early; in a virtual machine it is late by the steal
  // time since then. Returns nullopt if this process may not run on that CPU.
  std::optional<Nanos> Since(const SchedSample& sched);

 private:
  // CLOCK_MONOTONIC minus the scheduler clock, per CPU.
  std::map<std::int64_t, std::optional<Nanos>> ahead_;
};

}  // namespace ssi::waits

#endif  // SSI_SUPERVISOR_WAITS_LAST_SLEEP_H_
