// A manually advanced Clock, for tests of time-dependent code that must not
// sleep.
#ifndef SSI_TEST_SUPPORT_FAKE_CLOCK_H_
#define SSI_TEST_SUPPORT_FAKE_CLOCK_H_

#include "base/clock.h"

namespace ssi::test {

// All three clocks return `now`.
struct FakeClock final : Clock {
  [[nodiscard]] Nanos Monotonic() const override { return now; }
  [[nodiscard]] Nanos Boot() const override { return now; }
  [[nodiscard]] Nanos Real() const override { return now; }
  Nanos now = std::chrono::hours(1);
};

}  // namespace ssi::test

#endif  // SSI_TEST_SUPPORT_FAKE_CLOCK_H_
