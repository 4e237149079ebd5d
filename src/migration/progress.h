// Stall detector for migrations. A transfer that makes progress has no time
// limit, however large the process or slow the link. Used by deputy/home_move.h
// and job/whole/job_departure.h.
#ifndef SSI_MIGRATION_PROGRESS_H_
#define SSI_MIGRATION_PROGRESS_H_

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "base/clock.h"

namespace ssi::migration {

// Owner:      the object that times out the migration; a plain value.
// Invariants: a late sample means that the caller itself was stalled, and
//             restarts the stall time.
class Progress {
 public:
  // The sampling interval.
  static constexpr Nanos kLook = std::chrono::seconds(1);

  explicit Progress(Nanos now) : looked_(now), last_(now) {}

  // Records the total number of bytes transferred so far.
  void Look(std::uint64_t bytes, Nanos now) {
    constexpr int kLate = 3;
    if (bytes > bytes_ || now - looked_ > kLate * kLook) {
      last_ = now;
    }
    bytes_ = std::max(bytes_, bytes);
    looked_ = now;
  }
  // Records progress that transfers no bytes.
  void Step(Nanos now) { last_ = now; }

  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  // Returns the time without progress, as of the last sample.
  [[nodiscard]] Nanos StallTime() const { return looked_ - last_; }
  // Returns the time until the next sample, or zero if the stall has reached
  // `limit`.
  [[nodiscard]] Nanos Left(Nanos limit) const {
    return std::clamp(limit - StallTime(), Nanos(0), kLook);
  }

 private:
  std::uint64_t bytes_ = 0;
  Nanos looked_;
  Nanos last_;
};

}  // namespace ssi::migration

#endif  // SSI_MIGRATION_PROGRESS_H_
