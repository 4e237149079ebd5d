// Timers for periodic work that can wait while nothing happens. Some sites kill
// a process on a login node after 15 CPU minutes, and most of an idle process's
// time goes into waking up.
#ifndef SSI_BASE_ROUTINE_TIMER_H_
#define SSI_BASE_ROUTINE_TIMER_H_

#include <functional>

#include "base/loop.h"

namespace ssi {

inline constexpr Nanos kRestInterval = std::chrono::seconds(5);

// Returns the time until the next multiple of `interval` on CLOCK_REALTIME, so
// that timers, even those of several machines, share one wake-up.
Nanos UntilNextBeat(Nanos interval);

// From now on the loop rests whenever `may_rest` holds and the last Rouse() is
// some seconds ago.
void AllowRest(Loop& loop, std::function<bool()> may_rest);
// Ends a rest, and fires the timers that it has delayed.
void Rouse(Loop& loop);
bool IsResting(Loop& loop);

// Like Timer, but while the loop rests it waits for the next beat.
//
// Threads: event loop thread only.
class RoutineTimer {
 public:
  explicit RoutineTimer(Loop& loop) : loop_(loop), timer_(loop) {}
  ~RoutineTimer();
  RoutineTimer(const RoutineTimer&) = delete;
  RoutineTimer& operator=(const RoutineTimer&) = delete;

  // A `delay` of 0 is never extended.
  void Start(Nanos delay, std::function<void()> action,
             Nanos beat = kRestInterval);
  [[nodiscard]] bool running() const { return timer_.running(); }

 private:
  Loop& loop_;
  Timer timer_;
};

}  // namespace ssi

#endif  // SSI_BASE_ROUTINE_TIMER_H_
