// Emulates the CPU-time timers of a remote process (ITIMER_VIRTUAL,
// ITIMER_PROF, POSIX timers on CPU clocks). The stand-in uses no CPU time, so
// its kernel timers are disarmed and their signals are sent to it with kill(2)
// or rt_sigqueueinfo(2). Driven by deputy/away_usage.cc and TimerCalls.
#ifndef SSI_DEPUTY_CALLS_CPU_TIMER_WATCH_H_
#define SSI_DEPUTY_CALLS_CPU_TIMER_WATCH_H_

#include <functional>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"
#include "base/loop.h"
#include "deputy/calls/cpu_timer_deadlines.h"

namespace ssi {

// The signals are forwarded to the remote like any others.
//
// Remote CPU time is known only from usage reports, as in cpu_limit.h. A report
// is requested whenever a timer may have expired. The kernel checks such timers
// once per tick, so native signals are also a few milliseconds late.
//
// Owner:   the deputy, while the process is remote.
// Threads: event loop thread only.
class CpuTimerWatch {
 public:
  struct Hooks {
    CpuTimerDeadlines::Used used;  // home plus remote, as last reported
    CpuTimerDeadlines::Rate rate;
    // Requests a usage report. OnReport() follows, possibly much later.
    std::function<void()> ask;
  };
  CpuTimerWatch(Loop& loop, const Clock& clock, HostPid process,
                const std::vector<CpuTimer>& timers, Hooks hooks);

  void OnReport();

  // Adds or rearms a timer. `timer.left` is relative to now or, if `absolute`,
  // a value of its clock; 0 disarms it.
  void Set(const CpuTimer& timer, bool absolute);
  void Forget(const CpuTimer& timer) { deadlines_.Forget(timer); }
  [[nodiscard]] const CpuTimer* Find(const CpuTimer& timer) const {
    return deadlines_.Find(timer);
  }
  [[nodiscard]] CpuTimer Show(const CpuTimer& timer) const {
    return deadlines_.Show(timer, hooks_.used);
  }
  [[nodiscard]] int Overrun(const CpuTimer& timer) const {
    return deadlines_.Overrun(timer);
  }
  // Returns the remaining times, for rearming the kernel's timers.
  [[nodiscard]] std::vector<CpuTimer> Left() const {
    return deadlines_.Left(hooks_.used);
  }

 private:
  void Check();
  bool Send(const CpuTimer& timer, int overrun) const;

  const Clock& clock_;
  HostPid process_;
  Hooks hooks_;
  CpuTimerDeadlines deadlines_;
  Timer timer_;
  Nanos reported_at_;
  Nanos known_{};  // sum of all clocks at the last report
  Nanos min_wait_;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_CALLS_CPU_TIMER_WATCH_H_
