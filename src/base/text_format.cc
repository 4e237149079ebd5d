#include "base/text_format.h"

#include <algorithm>

#include <fmt/format.h>

namespace ssi {

std::string WrapText(const std::string& head, std::string_view text) {
  constexpr std::size_t kWidth = 79;
  std::string lines = head;
  std::size_t column = head.size();
  bool first = true;
  while (!text.empty()) {
    auto end = std::min(text.find(' '), text.size());
    if (!first && column + 1 + end > kWidth) {
      lines += "\n" + std::string(head.size(), ' ');
      column = head.size();
      first = true;
    }
    lines += first ? "" : " ";
    lines += text.substr(0, end);
    column += end + (first ? 0 : 1);
    first = false;
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return lines + "\n";
}

std::string FormatDuration(std::chrono::nanoseconds duration) {
  constexpr long kMinute = 60;
  constexpr long kHour = 60 * kMinute;
  constexpr long kDay = 24 * kHour;
  long seconds =
      std::max(0L, std::chrono::round<std::chrono::seconds>(duration).count());
  if (seconds < kMinute) {
    return fmt::format("{}s", seconds);
  }
  if (seconds < kHour) {
    return fmt::format("{}m{:02}s", seconds / kMinute, seconds % kMinute);
  }
  if (seconds < kDay) {
    return fmt::format("{}h{:02}m", seconds / kHour, seconds % kHour / kMinute);
  }
  return fmt::format("{}d{:02}h", seconds / kDay, seconds % kDay / kHour);
}

}  // namespace ssi
