#include "checkpoint/space/time_namespace.h"

#include <time.h>

#include <optional>
#include <sstream>

namespace ssi::checkpoint {

namespace {

using std::chrono::nanoseconds;
using std::chrono::seconds;

nanoseconds Read(clockid_t clock) {
  timespec time{};
  ::clock_gettime(clock, &time);
  return seconds(time.tv_sec) + nanoseconds(time.tv_nsec);
}

// Parses the line that starts with `clock`.
std::optional<nanoseconds> OffsetOf(const std::string& text,
                                    std::string_view clock) {
  std::istringstream words(text);
  std::string name;
  long long whole = 0;
  long long rest = 0;
  while (words >> name >> whole >> rest) {
    if (name == clock) {
      return seconds(whole) + nanoseconds(rest);
    }
  }
  return std::nullopt;
}

// The kernel rejects negative nanoseconds.
std::string Line(std::string_view clock, nanoseconds offset) {
  auto whole = std::chrono::floor<seconds>(offset);
  return fmt::format("{} {} {}\n", clock, whole.count(),
                     (offset - whole).count());
}

}  // namespace

ClockTimes ClockTimes::Now() {
  return {Read(CLOCK_MONOTONIC), Read(CLOCK_BOOTTIME)};
}

Result<std::string> OffsetsFor(const ClockTimes& wanted, const ClockTimes& now,
                               std::string_view inherited) {
  const std::string text(inherited);
  auto monotonic = OffsetOf(text, "monotonic");
  auto boot = OffsetOf(text, "boottime");
  if (!monotonic || !boot) {
    return Fail(ErrorCode::kUnsupported,
                "unknown format of the kernel's clock offsets: {}", text);
  }
  return Line("monotonic", *monotonic + wanted.monotonic - now.monotonic) +
         Line("boottime", *boot + wanted.boot - now.boot);
}

}  // namespace ssi::checkpoint
