// Clocks (clock_gettime(2)), time conversions and random numbers
// (getrandom(2)), used throughout ssi. Clock is an interface so that tests can
// control time.
#ifndef SSI_BASE_CLOCK_H_
#define SSI_BASE_CLOCK_H_

#include <sys/time.h>
#include <time.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <span>

#include "base/result.h"

namespace ssi {

using Nanos = std::chrono::nanoseconds;

// tv_nsec of the result is never negative.
constexpr timespec InTimespec(Nanos time) {
  const auto seconds = std::chrono::floor<std::chrono::seconds>(time);
  return {seconds.count(), (time - seconds).count()};
}
constexpr Nanos InNanos(const timespec& value) {
  return std::chrono::seconds(value.tv_sec) + Nanos(value.tv_nsec);
}
constexpr Nanos InNanos(const timeval& value) {
  return std::chrono::seconds(value.tv_sec) +
         std::chrono::microseconds(value.tv_usec);
}
// For a timespec or statx_timestamp of a file.
constexpr std::int64_t InNanoseconds(const auto& time) {
  return std::int64_t{time.tv_sec} * 1'000'000'000 + time.tv_nsec;
}
// Protocol messages express durations in seconds.
constexpr Nanos InNanos(double seconds) {
  return std::chrono::duration_cast<Nanos>(
      std::chrono::duration<double>(seconds));
}
constexpr double InSeconds(Nanos time) {
  return std::chrono::duration<double>(time).count();
}

class Clock {
 public:
  virtual ~Clock() = default;
  // CLOCK_MONOTONIC of this process's time namespace.
  [[nodiscard]] virtual Nanos Monotonic() const = 0;
  // CLOCK_BOOTTIME, which keeps counting while the machine is suspended.
  [[nodiscard]] virtual Nanos Boot() const = 0;
  // CLOCK_REALTIME since the epoch.
  [[nodiscard]] virtual Nanos Real() const = 0;
};

class SystemClock final : public Clock {
 public:
  [[nodiscard]] Nanos Monotonic() const override;
  [[nodiscard]] Nanos Boot() const override;
  [[nodiscard]] Nanos Real() const override;
};

// CLOCK_MONOTONIC_COARSE: CLOCK_MONOTONIC at the last tick.
Nanos MonotonicCoarse();
Nanos CpuTimeOfThisThread();
// Sleeps until `behind` returns zero or less. Fails if it returns one second or
// more.
Status SleepWhileBehind(const std::function<Nanos()>& behind);

// Fills `out` from getrandom(2).
Status RandomBytes(std::span<std::byte> out);
// Returns a nonzero random number for use as an id. Aborts if getrandom fails.
std::uint64_t RandomId();

}  // namespace ssi

#endif  // SSI_BASE_CLOCK_H_
