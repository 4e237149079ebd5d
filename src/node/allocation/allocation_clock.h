// Decides when a node must stop taking work and leave its allocation, and when
// to ask the batch system for the end. Pure; driven by AllocationWatch.
#ifndef SSI_NODE_ALLOCATION_ALLOCATION_CLOCK_H_
#define SSI_NODE_ALLOCATION_ALLOCATION_CLOCK_H_

#include <cstdint>
#include <optional>
#include <string>

#include "base/clock.h"

namespace ssi {

// Estimates the time to send memory to another node or to a file server.
Nanos TimeToSend(std::uint64_t memory);

// Returns how long before the end of an allocation of this `length` a node must
// begin to leave. At least half of the allocation remains for computing.
// `notice` is the time that tasks need in order to save themselves, and
// `save_time` the time that ssi expects to need for the other tasks.
Nanos TimeToEvacuate(Nanos length, std::uint64_t memory, Nanos notice = {},
                     Nanos save_time = {});

// Batch systems do not count a suspension against the time limit. A freeze
// shows here as a gap between two calls of Advance(), followed by SIGCONT.
class AllocationClock {
 public:
  enum class Phase : std::uint8_t { kOpen, kClosing, kLeaving };

  // Slurm freezes a job 2 s after SIGTSTP. After this long, it will not.
  static constexpr Nanos kFreezeLimit = std::chrono::seconds(10);

  // Times are CLOCK_BOOTTIME. `end` holds until the batch system answers.
  AllocationClock(Nanos now, std::optional<Nanos> end, bool can_query);

  // Call several times a second, and before reporting an event.
  void Advance(Nanos now);
  void SetMemory(std::uint64_t memory) { memory_ = memory; }
  void SetNotice(Nanos notice) { notice_ = notice; }
  void SetSaveTime(Nanos time) { save_time_ = time; }
  void OnSuspend() { suspended_at_ = uptime_; }
  // Returns whether this SIGCONT ends a suspension.
  bool OnContinue();

  // Returns whether to ask the batch system now, abandoning any earlier query.
  bool BeginQuery();
  // `end` is nullopt if there is no limit.
  void OnAnswer(std::optional<Nanos> end);
  void OnQueryFailed();

  // Only a longer time limit ends kLeaving.
  Phase UpdatePhase();
  // Returns why work that takes `transfer` to arrive could not stay, or "".
  [[nodiscard]] std::string WhyTooLate(Nanos transfer) const;

  [[nodiscard]] Phase phase() const { return phase_; }
  [[nodiscard]] bool is_suspended() const { return suspended_at_.has_value(); }
  [[nodiscard]] bool IsFreezeOverdue() const;
  // The time for which this node has run, without freezes.
  [[nodiscard]] Nanos uptime() const { return uptime_; }
  // Zero without a limit.
  [[nodiscard]] Nanos length() const { return end_.value_or(start_) - start_; }
  // These are not negative, and nullopt without a limit.
  [[nodiscard]] std::optional<Nanos> UntilLeave() const;
  [[nodiscard]] std::optional<Nanos> UntilEnd() const;

 private:
  enum class Query : std::uint8_t { kImpossible, kIdle, kRunning };

  Nanos now_;
  Nanos start_;  // moves with each suspension, like the end
  std::optional<Nanos> end_;
  std::uint64_t memory_ = 0;
  Nanos notice_{};
  Nanos save_time_{};
  Phase phase_ = Phase::kOpen;

  Nanos uptime_{};
  std::optional<Nanos> suspended_at_;  // an uptime
  Nanos gap_{};                        // awaits its SIGCONT
  Nanos gap_ended_{};

  Query query_;
  Nanos asked_at_{};
  Nanos next_query_{};
  Nanos retry_pause_{};
};

}  // namespace ssi

#endif  // SSI_NODE_ALLOCATION_ALLOCATION_CLOCK_H_
