// Redirects forwarded setitimer(2), timer_settime(2) and related syscalls on
// CPU-time timers to their emulation in CpuTimerWatch. Timers on other clocks
// stay with the stand-in's kernel. CallServer calls it around each syscall.
#ifndef SSI_DEPUTY_CALLS_TIMER_CALLS_H_
#define SSI_DEPUTY_CALLS_TIMER_CALLS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "base/ids.h"
#include "deputy/calls/cpu_timer_watch.h"
#include "process/time/cpu_timers.h"
#include "supervisor/args.h"

namespace ssi {

// POSIX CPU-time timers also exist in the kernel, for their ids, but stay
// disarmed. The kernel validates each call with the times zeroed, and its
// output is then replaced with the emulated values.
//
// Owner:   CallServer; one call at a time.
// Borrows: the CpuTimerWatch, during each call.
// Threads: event loop thread only.
class TimerCalls {
 public:
  // `thread` is the calling thread of `process`.
  TimerCalls(HostPid process, HostPid thread)
      : process_(process), thread_(thread) {}

  // Call before executing `call`, with its buffers in `window`.
  void Before(const supervisor::LaidOutCall& call, std::span<std::byte> window,
              const CpuTimerWatch& watch);
  // Call afterwards. Returns the result that the program sees.
  std::int64_t After(const supervisor::LaidOutCall& call, std::int64_t result,
                     std::span<std::byte> window, CpuTimerWatch& watch);

 private:
  void Made(const supervisor::LaidOutCall& call, std::span<std::byte> window,
            CpuTimerWatch& watch) const;

  HostPid process_;
  HostPid thread_;
  std::optional<CpuTimer> timer_;  // target of the current call
};

}  // namespace ssi

#endif  // SSI_DEPUTY_CALLS_TIMER_CALLS_H_
