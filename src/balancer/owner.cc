#include "balancer/owner.h"

#include <algorithm>

namespace ssi::balancer {

namespace {

// Less than this is a mail that comes in.
constexpr double kLeastLoad = 0.4;
constexpr double kPressure = 0.2;

// `part`: of what it takes.
bool Busy(const OwnerFirst::Load& load, double part) {
  // There is always a guest that would like to come.
  double others = std::max(1.0, load.runnable - load.owner);
  return (load.owner >= kLeastLoad * part &&
          load.owner + others > load.cpus + kLeastLoad * part) ||
         load.memory_pressure > kPressure * part;
}

}  // namespace

unsigned OwnerFirst::Room(const Load& load) {
  if (load.owner < kLeastLoad) {
    return 0;
  }
  double others = std::max(load.owner, load.runnable - load.guests);
  return static_cast<unsigned>(std::max(1.0, load.cpus + kLeastLoad - others));
}

bool OwnerFirst::Look(const Load& load, Nanos now) {
  // Half of what began it holds it.
  constexpr double kHalf = 0.5;
  if (!needs_) {
    had_guests_ = false;
  }
  had_guests_ = had_guests_ || load.guests > 0;
  bool over = !had_guests_ && load.owner_now < kLeastLoad &&
              load.memory_pressure <= kPressure;
  if (Busy(load, needs_ ? kHalf : 1) && !over) {
    needs_ = true;
    busy_at_ = now;
  } else if (over || ExpectedCalm(now) >= kCalm) {
    needs_ = false;
  }
  return needs_;
}

}  // namespace ssi::balancer
