// Keeps CLOCK_MONOTONIC and CLOCK_BOOTTIME from going backwards for a process
// that returns home. The clocks that it read remotely may be ahead of home's,
// because they ran faster or home was suspended. StandInTarget therefore keeps
// the process stopped until home's clocks have caught up.
#ifndef SSI_DEPUTY_CLOCK_WAIT_H_
#define SSI_DEPUTY_CLOCK_WAIT_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "base/clock.h"
#include "base/loop.h"

namespace ssi {

constexpr Nanos kMaxClockWait = std::chrono::minutes(1);

enum class ClockWaitState : std::uint8_t {
  kOver,     // the clocks have caught up
  kWaiting,  // check again later
  kGivenUp,  // resume although the clocks go backwards
};
// `behind`: how far home's clocks lag behind the values that the process has
// read. `is_terminating`: a signal is pending that kills the process or asks it
// to terminate, so clocks no longer matter.
constexpr ClockWaitState DecideClockWait(Nanos behind, bool is_terminating) {
  if (behind <= Nanos(0)) {
    return ClockWaitState::kOver;
  }
  // Do not start a wait that would time out: the clocks would still go
  // backwards afterwards.
  return is_terminating || behind > kMaxClockWait ? ClockWaitState::kGivenUp
                                                  : ClockWaitState::kWaiting;
}

// Waits for the clocks without blocking the event loop.
//
// Owner:   the pending callback of the given timer, so it is destroyed with
//          that timer at the latest.
// Threads: event loop thread only.
class ClockWait : public std::enable_shared_from_this<ClockWait> {
 public:
  struct Hooks {
    std::function<Nanos()> behind;
    std::function<bool()> is_terminating;
    // Called once when the process may resume, synchronously if no wait is
    // needed. `back` is how far its clocks go backwards: usually 0, and always
    // 0 if it is about to terminate.
    std::function<void(Nanos back)> over;
  };
  static void Begin(Timer& timer, Hooks hooks) {
    std::make_shared<ClockWait>(timer, std::move(hooks))->Look();
  }
  ClockWait(Timer& timer, Hooks hooks)
      : timer_(timer), hooks_(std::move(hooks)) {}

 private:
  void Look();

  Timer& timer_;
  Hooks hooks_;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_CLOCK_WAIT_H_
