// Preserves the deadline of a timed wait, such as epoll_wait(2), that a freeze
// or migration interrupted. The kernel restarts it with the full timeout, so
// the thread stays traced at home and gets PTRACE_INTERRUPT at the original
// deadline. Created by TracedAtHome; the deputy passes in the stops.
#ifndef SSI_SUPERVISOR_WAITS_HELD_WAIT_H_
#define SSI_SUPERVISOR_WAITS_HELD_WAIT_H_

#include <algorithm>
#include <cstdint>
#include <optional>

#include "base/clock.h"
#include "process/image.h"
#include "process/kernel.h"
#include "process/tracing/registers.h"
#include "process/tracing/tracee.h"

namespace ssi {

// A timed wait and its deadline on CLOCK_MONOTONIC.
struct WaitDeadline {
  PendingCall call;
  Nanos end{};

  [[nodiscard]] PendingCall At(Nanos now) const {
    return {call.number, call.args, std::max(Nanos(0), end - now)};
  }
  // Returns whether a stopped thread with these registers will restart the
  // wait.
  [[nodiscard]] bool WillRestart(const Registers& registers) const {
    return registers.IsInCallWith(call.number, call.args) &&
           registers.result() == kRestartNoHand;
  }
};

// Signals are delivered as if the thread were not traced.
//
// Owner:   TracedAtHome::waits.
// Threads: tracer thread only.
class HeldWait {
 public:
  explicit HeldWait(WaitDeadline left) : left_(left) {}

  // Call in a stop in which the thread is about to restart the syscall.
  Status Begin(const Tracee& tracee);
  // Call at each stop. Returns nullopt if the thread was resumed and must stay
  // traced. Otherwise it is still stopped, and the result is the signal to
  // release it with.
  std::optional<int> OnStop(const Tracee& tracee, const Stop& stop, Nanos now);
  // Interrupts the thread because the deadline has passed.
  void Interrupt(const Tracee& tracee);
  // Interrupts the thread so that it can be detached, at the price of
  // restarting its wait with the full timeout.
  void LetGo(const Tracee& tracee);

  [[nodiscard]] const WaitDeadline& left() const { return left_; }
  [[nodiscard]] bool interrupted() const { return interrupted_; }

 private:
  std::optional<int> OnEntry(const Tracee& tracee, Nanos now);
  std::optional<int> OnResult(const Tracee& tracee, Nanos now);

  WaitDeadline left_;
  bool in_call_ = false;
  bool interrupted_ = false;
  bool leaves_ = false;
};

}  // namespace ssi

#endif  // SSI_SUPERVISOR_WAITS_HELD_WAIT_H_
