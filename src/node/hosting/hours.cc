#include "node/hosting/hours.h"

#include <time.h>

#include "base/files.h"

namespace ssi {

Result<Hours> ParseHours(const std::string& text) {
  constexpr int kDay = 24;
  auto dash = text.find('-');
  int from = ParseNumber<int>(text.substr(0, dash)).value_or(-1);
  int to = dash == std::string::npos
               ? -1
               : ParseNumber<int>(text.substr(dash + 1)).value_or(-1);
  if (from < 0 || from >= kDay || to < 0 || to > kDay || from == to) {
    return Fail(ErrorCode::kInvalid, "{} are no hours (like 18-8)", text);
  }
  return Hours{from, to};
}

bool Within(const Hours& hours, Nanos real) {
  auto seconds = static_cast<time_t>(
      std::chrono::duration_cast<std::chrono::seconds>(real).count());
  std::tm parts{};
  ::localtime_r(&seconds, &parts);
  int hour = parts.tm_hour;
  return hours.from < hours.to ? hour >= hours.from && hour < hours.to
                               : hour >= hours.from || hour < hours.to;
}

}  // namespace ssi
