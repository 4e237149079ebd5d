#ifndef SSI_CHECKPOINT_PROCESSES_LAST_SLEEP_H_
#define SSI_CHECKPOINT_PROCESSES_LAST_SLEEP_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>

#include "base/clock.h"
#include "base/ids.h"

namespace ssi::checkpoint {

// What /proc/TID/sched tells of a thread: nothing where the kernel lacks
// CONFIG_SCHED_DEBUG.
struct SchedText {
  Nanos ran{};               // when it last ran, by the clock of its CPU
  std::uint64_t sleeps = 0;  // how often it has gone to sleep
};
std::optional<SchedText> ParseSched(std::string_view text);
std::optional<SchedText> ReadSched(HostPid thread);

// Since when threads sleep, on CLOCK_MONOTONIC.
//
// Owner:   on the stack of who looks at some threads.
// Threads: one. It runs for a moment on each CPU on which one of them slept:
//          their clocks are not the same.
class SleepTimes {
 public:
  // `sched`: of that thread. Never too early; on a virtual machine too late by
  // what its host has taken from the CPU meanwhile. Nothing where this process
  // may not use the thread's CPU.
  std::optional<Nanos> Since(HostPid thread, const SchedText& sched);

 private:
  // What CLOCK_MONOTONIC is ahead of the clocks of the CPUs.
  std::map<std::int64_t, std::optional<Nanos>> ahead_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_LAST_SLEEP_H_
