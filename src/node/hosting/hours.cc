#include "node/hosting/hours.h"

#include <time.h>

#include "base/files.h"

namespace ssi {

namespace {

constexpr int kDay = 24;

std::tm LocalTime(Nanos real) {
  auto seconds = static_cast<time_t>(
      std::chrono::duration_cast<std::chrono::seconds>(real).count());
  std::tm parts{};
  ::localtime_r(&seconds, &parts);
  return parts;
}

}  // namespace

Result<Hours> ParseHours(const std::string& text) {
  auto dash = text.find('-');
  int from = ParseNumber<int>(text.substr(0, dash)).value_or(-1);
  int to = dash == std::string::npos
               ? -1
               : ParseNumber<int>(text.substr(dash + 1)).value_or(-1);
  if (from < 0 || from >= kDay || to < 0 || to > kDay || from == to) {
    return Fail(ErrorCode::kInvalid, "{} is not a range of hours (like 18-8)",
                text);
  }
  return Hours{from, to};
}

std::optional<Nanos> TimeLeftInWindow(const Hours& hours, Nanos real) {
  if (hours.to - hours.from == kDay) {
    return std::nullopt;
  }
  const std::tm now = LocalTime(real);
  return std::chrono::hours((hours.to - now.tm_hour + kDay) % kDay) -
         std::chrono::minutes(now.tm_min) - std::chrono::seconds(now.tm_sec);
}

bool Within(const Hours& hours, Nanos real) {
  const int hour = LocalTime(real).tm_hour;
  return hours.from < hours.to ? hour >= hours.from && hour < hours.to
                               : hour >= hours.from || hour < hours.to;
}

}  // namespace ssi
