// Selects the source of a guest's CLOCK_REALTIME, which a time namespace cannot
// offset: this node's clock or home's. Guest configures the seccomp filter and
// vdso from it, and AwayCalls answers the syscalls. Also used by
// job/relay/job_host.cc.
#ifndef SSI_REMOTE_CALLS_GUEST_REALTIME_H_
#define SSI_REMOTE_CALLS_GUEST_REALTIME_H_

#include "base/clock.h"
#include "supervisor/filter.h"

namespace ssi {

struct GuestRealtime {
  // Beyond this difference, a guest uses home's clock without being asked to.
  static constexpr Nanos kMaxDifference = std::chrono::seconds(1);

  bool of_home = false;
  // For tests: simulates a node whose clock is ahead by this much
  // (SSI_REALTIME_AHEAD, in seconds).
  Nanos ahead{};

  static GuestRealtime For(bool of_home);
  // Returns by how much this node's clock is ahead of the time that another has
  // just reported. That includes the message's latency.
  static Nanos LeadOver(Nanos reported, const Clock& clock) {
    return clock.Real() + For(false).ahead - reported;
  }
  [[nodiscard]] supervisor::Realtime By() const {
    return of_home || ahead != Nanos(0) ? supervisor::Realtime::kNotified
                                        : supervisor::Realtime::kNative;
  }
};

}  // namespace ssi

#endif  // SSI_REMOTE_CALLS_GUEST_REALTIME_H_
