// Determines from /proc/TID/sched when a thread went to sleep. timed_waits.cc
// uses it to compute the remaining timeout of a blocked system call.
#ifndef SSI_CHECKPOINT_PROCESSES_LAST_SLEEP_H_
#define SSI_CHECKPOINT_PROCESSES_LAST_SLEEP_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>

#include "base/clock.h"
#include "base/ids.h"

namespace ssi::checkpoint {

// Fields of /proc/TID/sched, which requires CONFIG_SCHED_DEBUG.
struct SchedText {
  Nanos ran{};               // when it last ran, by the clock of its CPU
  std::uint64_t sleeps = 0;  // voluntary context switches
};
std::optional<SchedText> ParseSched(std::string_view text);
std::optional<SchedText> ReadSched(HostPid thread);

// Converts the times at which threads went to sleep to CLOCK_MONOTONIC.
//
// Owner:   the caller's stack.
// Threads: one. It runs briefly on each CPU on which a thread last ran, because
//          the scheduler clocks differ between CPUs.
class SleepTimes {
 public:
  // `sched` must belong to `thread`. The result is never too early; in a
  // virtual machine it is late by the steal time since then. Returns nullopt if
  // this process may not run on the thread's CPU.
  std::optional<Nanos> Since(HostPid thread, const SchedText& sched);

 private:
  // CLOCK_MONOTONIC minus the scheduler clock, per CPU.
  std::map<std::int64_t, std::optional<Nanos>> ahead_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_LAST_SLEEP_H_
