#ifndef SSI_REMOTE_CALLS_GUEST_REALTIME_H_
#define SSI_REMOTE_CALLS_GUEST_REALTIME_H_

#include "base/clock.h"
#include "supervisor/filter.h"

namespace ssi {

// Whose CLOCK_REALTIME a guest has: no namespace can shift it.
struct GuestRealtime {
  bool of_home = false;  // ssirun --home-clock
  // For tests: a node whose clock is ahead of this machine's by so much
  // (SSI_REALTIME_AHEAD, in seconds).
  Nanos ahead{};

  static GuestRealtime For(bool of_home);
  [[nodiscard]] supervisor::Realtime By() const {
    return of_home || ahead != Nanos(0) ? supervisor::Realtime::kNotified
                                        : supervisor::Realtime::kNative;
  }
};

}  // namespace ssi

#endif  // SSI_REMOTE_CALLS_GUEST_REALTIME_H_
