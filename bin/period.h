// Parses the durations in the options of ssirun and ssictl.
#ifndef SSI_BIN_PERIOD_H_
#define SSI_BIN_PERIOD_H_

#include <array>
#include <charconv>
#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"

namespace ssi {

// Parses "90", "30s", "10m", "1.5h" or "1d". Zero is valid.
inline std::optional<Nanos> ParsePeriod(std::string_view text) {
  constexpr std::string_view kUnits = "smhd";
  constexpr std::array kSeconds = {1.0, 60.0, 3600.0, 86400.0};
  double unit = 1;
  auto at_unit = text.empty() ? kUnits.npos : kUnits.find(text.back());
  if (at_unit != kUnits.npos) {
    unit = kSeconds.at(at_unit);
    text.remove_suffix(1);
  }
  constexpr double kLongest = 365 * 86400.0;
  double number = -1;
  const char* end = text.data() + text.size();
  auto [at, error] = std::from_chars(text.data(), end, number);
  if (text.empty() || error != std::errc() || at != end || !(number >= 0) ||
      number * unit > kLongest) {
    return std::nullopt;
  }
  return std::chrono::duration_cast<Nanos>(
      std::chrono::duration<double>(number * unit));
}

// CLI11 validator. Returns an empty string if `text` is valid.
inline std::string CheckPeriod(const std::string& text) {
  return ParsePeriod(text) ? "" : text + " is not a duration (like 10m)";
}

}  // namespace ssi

#endif  // SSI_BIN_PERIOD_H_
