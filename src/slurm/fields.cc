#include "slurm/fields.h"

#include <algorithm>

#include "base/files.h"
#include "base/strings.h"

namespace ssi::slurm {

std::optional<unsigned> ParseSlurmTime(const std::string& text) {
  if (text == "UNLIMITED" || text == "INFINITE" || text == "unlimited" ||
      text == "infinite" || text == "-1") {
    return kUnlimited;
  }
  const auto colons = std::ranges::count(text, ':');
  const auto dash = text.find('-');
  if (dash == std::string::npos) {
    return ParseClockTime(colons == 0 ? text + ":0" : text);
  }
  std::string rest = text.substr(dash + 1);  // begins with the hours
  for (auto have = colons; have < 2; ++have) {
    rest += ":0";
  }
  const auto days = ParseNumber<unsigned>(text.substr(0, dash));
  const auto seconds = ParseClockTime(rest);
  return days && seconds ? std::optional(*days * 86400 + *seconds)
                         : std::nullopt;
}

std::optional<unsigned> ParseClockTime(const std::string& text) {
  std::optional<unsigned> seconds;
  for (const auto& field : SplitAt(text, ':')) {
    const auto number = ParseNumber<unsigned>(field);
    if (!number) {
      return std::nullopt;
    }
    seconds = 60 * seconds.value_or(0) + *number;
  }
  return seconds;
}

Fields::Fields(const std::string& line) {
  for (const std::string& word :
       SplitAt(line.substr(0, line.find('\n')), ' ')) {
    if (const auto sign = word.find('='); sign != std::string::npos) {
      values_.emplace(word.substr(0, sign), word.substr(sign + 1));
    }
  }
}

std::string Fields::Text(const std::string& name) const {
  const auto found = values_.find(name);
  return found == values_.end() || found->second == "(null)" ? ""
                                                             : found->second;
}

unsigned Fields::Seconds(const std::string& name) const {
  const unsigned time = ParseSlurmTime(Text(name)).value_or(0);
  return time == kUnlimited ? 0 : time;
}

}  // namespace ssi::slurm
