#ifndef SSI_HOME_CALLS_TIMER_CALLS_H_
#define SSI_HOME_CALLS_TIMER_CALLS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "base/ids.h"
#include "home_calls/cpu_timer_watch.h"
#include "process/time/cpu_timers.h"
#include "supervisor/args.h"

namespace ssi {

// What calls of a process away do with its timers. Those on real clocks are the
// stand-in's, and its kernel's. Those on CPU time are kept by CpuTimerWatch;
// the kernel has the POSIX ones too, for their numbers, but there they stand
// still: it judges each call, of which it is given the setting without times,
// and what it would show is put in its place.
//
// Owner:   the call server of a thread, one call at a time.
// Borrows: the watch, in each call.
// Threads: the loop's.
class TimerCalls {
 public:
  // `process` and the thread of it that calls.
  TimerCalls(HostPid process, HostPid thread)
      : process_(process), thread_(thread) {}

  // The call is about to be made, with its buffers in `window`.
  void Before(const supervisor::LaidOutCall& call, std::span<std::byte> window,
              const CpuTimerWatch& watch);
  // It was made; returns its result.
  std::int64_t After(const supervisor::LaidOutCall& call, std::int64_t result,
                     std::span<std::byte> window, CpuTimerWatch& watch);

 private:
  void Made(const supervisor::LaidOutCall& call, std::span<std::byte> window,
            CpuTimerWatch& watch) const;

  HostPid process_;
  HostPid thread_;
  std::optional<CpuTimer> timer_;  // that the call under way is about
};

}  // namespace ssi

#endif  // SSI_HOME_CALLS_TIMER_CALLS_H_
