#include "node/allocation/allocation_clock.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "balancer/arrivals.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

constexpr Nanos kEvacuationMargin = 60s;
constexpr Nanos kLongestClosing = 30s;
constexpr Nanos kShortestFreeze = 2s;
// A cgroup is thawed first, and gets SIGCONT afterwards.
constexpr Nanos kSigcontDelay = 1s;
// The last query begins this long before the leave time, and is awaited as
// long.
constexpr Nanos kLastQueryLead = 3s;

}  // namespace

Nanos TimeToSend(std::uint64_t memory) {
  constexpr double kBytesPerSecond = 100e6;  // gigabit Ethernet
  return InNanos(std::min(static_cast<double>(memory) / kBytesPerSecond, 1e6));
}

Nanos TimeToEvacuate(Nanos length, std::uint64_t memory, Nanos notice,
                     Nanos save_time) {
  const Nanos to_save = std::min(kEvacuationMargin, length / 4) +
                        2 * (TimeToSend(memory) + save_time);
  return std::min(std::max(to_save, notice), length / 2);
}

AllocationClock::AllocationClock(Nanos now, std::optional<Nanos> end,
                                 bool can_query)
    : now_(now),
      start_(now),
      end_(end),
      query_(can_query ? Query::kIdle : Query::kImpossible) {}

void AllocationClock::Advance(Nanos now) {
  const Nanos passed = now - std::exchange(now_, now);
  if (passed >= kShortestFreeze) {
    gap_ += passed;
    gap_ended_ = now;
    return;
  }
  uptime_ += passed;
  if (!is_suspended() && now - gap_ended_ >= kSigcontDelay) {
    gap_ = {};  // a stall, which the batch system has counted
  }
}

bool AllocationClock::OnContinue() {
  if (!is_suspended() && gap_ == Nanos(0)) {
    return false;
  }
  start_ += gap_;
  if (end_) {
    *end_ += gap_;
  }
  gap_ = {};
  suspended_at_.reset();
  next_query_ = now_;
  return true;
}

bool AllocationClock::IsFreezeOverdue() const {
  return suspended_at_ && uptime_ - *suspended_at_ >= kFreezeLimit;
}

bool AllocationClock::BeginQuery() {
  if (query_ == Query::kImpossible || is_suspended() || gap_ > Nanos(0)) {
    return false;
  }
  const Nanos pause = phase_ == Phase::kLeaving ? 1min : 2 * kLastQueryLead;
  const bool confirms_end =
      end_ && *UntilLeave() <= kLastQueryLead && now_ - asked_at_ >= pause;
  if (now_ < next_query_ && !confirms_end) {
    return false;
  }
  query_ = Query::kRunning;
  asked_at_ = now_;
  next_query_ = Nanos::max();
  return true;
}

void AllocationClock::OnAnswer(std::optional<Nanos> end) {
  query_ = Query::kIdle;
  retry_pause_ = {};
  if (end && *end <= start_) {
    end.reset();  // evidently not enforced
  }
  // Limits change by whole minutes.
  if (!end || (end_ && *end > *end_ + 30s)) {
    phase_ = Phase::kOpen;
  }
  end_ = end;
}

void AllocationClock::OnQueryFailed() {
  query_ = Query::kIdle;
  retry_pause_ = std::clamp<Nanos>(2 * retry_pause_, 5s, 10min);
  next_query_ = now_ + retry_pause_;
}

AllocationClock::Phase AllocationClock::UpdatePhase() {
  if (!end_ || is_suspended() || gap_ > Nanos(0) || phase_ == Phase::kLeaving) {
    return phase_;
  }
  const Nanos left = *UntilLeave();
  const bool awaits_answer =
      query_ == Query::kRunning && now_ - asked_at_ < kLastQueryLead;
  if (left > std::min(kLongestClosing, (*end_ - start_) / 20)) {
    phase_ = Phase::kOpen;
  } else {
    phase_ =
        left > Nanos(0) || awaits_answer ? Phase::kClosing : Phase::kLeaving;
  }
  return phase_;
}

std::string AllocationClock::WhyTooLate(Nanos transfer) const {
  if (phase_ != Phase::kOpen) {
    return "its allocation is about to end";
  }
  if (end_ && balancer::kMinResidenceToTransferRatio * InSeconds(transfer) >
                  InSeconds(*UntilLeave())) {
    return fmt::format(
        "it leaves its allocation in {:.0f} s, and the transfer takes {:.1f} s",
        InSeconds(*UntilLeave()), InSeconds(transfer));
  }
  return "";
}

std::optional<Nanos> AllocationClock::UntilEnd() const {
  return end_.transform(
      [this](Nanos end) { return std::max(Nanos(0), end + gap_ - now_); });
}

std::optional<Nanos> AllocationClock::UntilLeave() const {
  return UntilEnd().transform([this](Nanos left) {
    return phase_ == Phase::kLeaving
               ? Nanos(0)
               : left - std::min(left, TimeToEvacuate(length(), memory_,
                                                      notice_, save_time_));
  });
}

}  // namespace ssi
