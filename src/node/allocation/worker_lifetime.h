// Decides when a worker gives up its allocation although home has not released
// it. Pure; driven by AllocationWatch.
#ifndef SSI_NODE_ALLOCATION_WORKER_LIFETIME_H_
#define SSI_NODE_ALLOCATION_WORKER_LIFETIME_H_

#include <algorithm>
#include <cstdint>

#include "base/clock.h"

namespace ssi {

class WorkerLifetime {
 public:
  enum class Verdict : std::uint8_t {
    kStay,
    kDrain,  // home is lost: save what can be saved, and finish the rest
    kExitIdle,
    kExitWithoutHome,
  };
  static constexpr Nanos kHomeLimit = std::chrono::minutes(5);

  // Home releases a worker after `idle`, and gets a margin to do so.
  explicit WorkerLifetime(Nanos idle)
      : idle_limit_(idle + std::clamp<Nanos>(idle / 2, std::chrono::seconds(15),
                                             std::chrono::seconds(60))) {}

  // `uptime` begins at 0 and excludes suspensions.
  Verdict Update(Nanos uptime, bool has_home, bool has_work) {
    home_seen_ = has_home ? uptime : home_seen_;
    work_seen_ = has_work ? uptime : work_seen_;
    if (uptime - home_seen_ >= kHomeLimit) {
      verdict_ = has_work ? Verdict::kDrain : Verdict::kExitWithoutHome;
    } else if (uptime - work_seen_ >= idle_limit_) {
      verdict_ = has_home ? Verdict::kExitIdle : Verdict::kExitWithoutHome;
    } else {
      verdict_ = Verdict::kStay;
    }
    return verdict_;
  }
  [[nodiscard]] Verdict verdict() const { return verdict_; }

 private:
  Nanos idle_limit_;
  Nanos home_seen_{};
  Nanos work_seen_{};
  Verdict verdict_ = Verdict::kStay;
};

}  // namespace ssi

#endif  // SSI_NODE_ALLOCATION_WORKER_LIFETIME_H_
