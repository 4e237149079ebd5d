// Adaptive busy-polling policy: decides whether the event loop should spin or
// sleep while it waits for an event. Used by Loop::RunWithBusyPoll().
#ifndef SSI_BASE_BUSY_POLL_H_
#define SSI_BASE_BUSY_POLL_H_

#include <optional>

#include "base/clock.h"

namespace ssi {

// Sleeping and being woken from another CPU costs 10 to 60 us, as much as all
// the rest of a forwarded syscall. As in KVM's halt polling
// (Documentation/virt/kvm/halt-polling.rst), the decision is based on the
// duration of the previous waits.
//
// Reads no clock: the caller supplies all times, from one monotonic clock.
class BusyPoll {
 public:
  // Maximum time spent polling in one wait.
  static constexpr Nanos kLongest = std::chrono::microseconds(100);

  // Marks the start of a wait for an event that may arrive soon.
  void Begin(Nanos now) { since_ = now; }
  // Marks the arrival of the event. No-op if no wait is in progress.
  void End(Nanos now);
  // Returns true if the caller should poll again rather than sleep.
  [[nodiscard]] bool ShouldPoll(Nanos now) const;

 private:
  std::optional<Nanos> since_;
  int quick_in_row_ = 0;
};

}  // namespace ssi

#endif  // SSI_BASE_BUSY_POLL_H_
