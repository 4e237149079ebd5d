#include "balancer/owner_priority.h"

#include <algorithm>

namespace ssi::balancer {

namespace {

// A lower load is background noise, such as incoming mail.
constexpr double kMinLoad = 0.4;
constexpr double kPressure = 0.2;

// `part` scales the thresholds.
bool Busy(const OwnerPriority::Load& load, double part) {
  // Assume that at least one guest wants to run here.
  double others = std::max(1.0, load.runnable - load.owner);
  return (load.owner >= kMinLoad * part &&
          load.owner + others > load.cpus + kMinLoad * part) ||
         load.memory_pressure > kPressure * part;
}

}  // namespace

unsigned OwnerPriority::Room(const Load& load) {
  if (load.owner < kMinLoad) {
    return 0;
  }
  double others = std::max(load.owner, load.runnable - load.guests);
  return static_cast<unsigned>(std::max(1.0, load.cpus + kMinLoad - others));
}

bool OwnerPriority::Look(const Load& load, Nanos now) {
  // Hysteresis: half of the triggering load sustains the state.
  constexpr double kHalf = 0.5;
  if (!needs_) {
    had_guests_ = false;
  }
  had_guests_ = had_guests_ || load.guests > 0;
  bool over = !had_guests_ && load.owner_now < kMinLoad &&
              load.memory_pressure <= kPressure;
  if (Busy(load, needs_ ? kHalf : 1) && !over) {
    needs_ = true;
    busy_at_ = now;
  } else if (over || ExpectedIdleTime(now) >= kCalm) {
    needs_ = false;
  }
  return needs_;
}

}  // namespace ssi::balancer
