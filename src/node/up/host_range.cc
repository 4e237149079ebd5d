// Expands Slurm-style host ranges such as n[01-12,15].
#include <algorithm>

#include "base/files.h"
#include "node/up/host_list.h"

namespace ssi::up {

namespace {

// Keeps a mistyped range from exhausting memory. No real cluster is this large.
constexpr std::size_t kMaxHosts = 20000;

// Expands "01-03" to 01, 02, 03, padded to the width of the first number.
Result<std::vector<std::string>> ExpandNumbers(std::string_view part) {
  auto dash = part.find('-');
  auto low = part.substr(0, dash);
  auto high = dash == std::string_view::npos ? low : part.substr(dash + 1);
  auto first = ParseNumber<std::uint64_t>(low);
  auto last = ParseNumber<std::uint64_t>(high);
  if (!first || !last || *last < *first) {
    return Fail(ErrorCode::kInvalid,
                "[{}] is not a range of numbers (like [01-12,15])", part);
  }
  if (*last - *first >= kMaxHosts) {
    return Fail(ErrorCode::kInvalid, "[{}] expands to more than {} hosts", part,
                kMaxHosts);
  }
  std::vector<std::string> numbers;
  for (std::uint64_t i = 0; i <= *last - *first; ++i) {
    numbers.push_back(fmt::format("{:0{}}", *first + i, low.size()));
  }
  return numbers;
}

Result<std::vector<std::string>> ExpandBracket(std::string_view inside) {
  std::vector<std::string> numbers;
  while (true) {
    auto comma = std::min(inside.find(','), inside.size());
    SSI_ASSIGN(auto more, ExpandNumbers(inside.substr(0, comma)));
    numbers.insert(numbers.end(), more.begin(), more.end());
    if (comma == inside.size()) {
      return numbers;
    }
    inside.remove_prefix(comma + 1);
  }
}

}  // namespace

Result<std::vector<std::string>> ExpandHostRange(std::string_view text) {
  std::vector<std::string> names = {""};
  while (!text.empty()) {
    auto open = std::min(text.find('['), text.size());
    for (auto& name : names) {
      name += text.substr(0, open);
    }
    text.remove_prefix(open);
    if (text.empty()) {
      break;
    }
    auto close = text.find(']');
    if (close == std::string_view::npos) {
      return Fail(ErrorCode::kInvalid, "\"{}\" has no closing bracket", text);
    }
    SSI_ASSIGN(auto numbers, ExpandBracket(text.substr(1, close - 1)));
    if (names.size() * numbers.size() > kMaxHosts) {
      return Fail(ErrorCode::kInvalid, "the list expands to more than {} hosts",
                  kMaxHosts);
    }
    std::vector<std::string> all;
    for (const auto& name : names) {
      for (const auto& number : numbers) {
        all.push_back(name + number);
      }
    }
    names = std::move(all);
    text.remove_prefix(close + 1);
  }
  return names;
}

}  // namespace ssi::up
