// Formats the results of the checks.
#include <algorithm>
#include <sstream>

#include <fmt/format.h>

#include "node/check/check.h"

namespace ssi {

namespace {

constexpr std::size_t kStateWidth = 10;
// Layout of the detail lines below a result that is not ok.
constexpr std::size_t kIndent = kStateWidth;
constexpr std::size_t kLabelWidth = 9;
constexpr std::size_t kLineWidth = 79;

int CountOf(const std::vector<CheckResult>& results, CheckResult::State state) {
  return static_cast<int>(std::count_if(
      results.begin(), results.end(),
      [state](const CheckResult& result) { return result.state == state; }));
}

// Highlights the results that need action.
std::string_view ShownState(CheckResult::State state) {
  return state == CheckResult::kMissing ? "MISSING" : CheckStateName(state);
}

// Formats `label` followed by the word-wrapped `text`. Anything after a newline
// in `text` is a command to copy and is kept verbatim.
std::string Paragraph(std::string_view label, const std::string& text) {
  std::string lines;
  std::string line =
      fmt::format("{:{}}{:<{}}", "", kIndent, label, kLabelWidth);
  const std::size_t start = line.size();
  const std::size_t end = text.find('\n');
  std::istringstream words(text.substr(0, end));
  for (std::string word; words >> word;) {
    if (line.size() > start && line.size() + 1 + word.size() > kLineWidth) {
      lines += line + "\n";
      line.assign(start, ' ');
    }
    line += (line.size() > start ? " " : "") + word;
  }
  return lines + line + (end == std::string::npos ? "" : text.substr(end)) +
         "\n";
}

std::string FormatCheck(const CheckResult& result, std::size_t id_width) {
  std::string text =
      fmt::format("{:<{}}{:<{}}  {}: {}", ShownState(result.state), kStateWidth,
                  result.id, id_width, result.what, result.purpose);
  if (result.state == CheckResult::kOk) {
    if (!result.detail.empty()) {
      text += fmt::format(" ({})", result.detail);
    }
    return text + "\n";
  }
  text += "\n";
  if (!result.detail.empty()) {
    text += Paragraph("found:", result.detail);
  }
  if (!result.advice.empty()) {
    text += Paragraph("to do:", result.advice);
  }
  return text;
}

}  // namespace

std::string CheckSummary(const std::vector<CheckResult>& results) {
  std::string text =
      fmt::format("{} checks: {} ok, {} degraded, {} missing. ", results.size(),
                  CountOf(results, CheckResult::kOk),
                  CountOf(results, CheckResult::kDegraded),
                  CountOf(results, CheckResult::kMissing));
  switch (UsabilityOf(results)) {
    case Usability::kFull:
      return text + "This machine can be a home node and take guests.";
    case Usability::kHomeOnly:
      return text + "This machine can be a home node, but takes no guests.";
    case Usability::kGuestsOnly:
      return text + "This machine takes guests, but cannot be a home node.";
    case Usability::kNone:
      return text +
             "Nothing can migrate from or to this machine. `ssirun --direct` "
             "needs none of that, and saves its tasks if criu is ok.";
  }
  return text;
}

std::string FormatChecks(const std::vector<CheckResult>& results) {
  std::size_t id_width = 0;
  for (const auto& result : results) {
    id_width = std::max(id_width, result.id.size());
  }
  std::string text;
  for (const auto& result : results) {
    text += FormatCheck(result, id_width);
  }
  return text + "\n" + CheckSummary(results) + "\n";
}

wire::CheckReport MakeCheckReport(const std::vector<CheckResult>& results) {
  wire::CheckReport report;
  for (const auto& result : results) {
    wire::CheckEntry& entry = *report.add_checks();
    entry.set_id(result.id);
    entry.set_what(result.what);
    entry.set_purpose(result.purpose);
    entry.set_state(std::string(CheckStateName(result.state)));
    entry.set_detail(result.detail);
    entry.set_advice(result.advice);
    entry.set_required(result.required);
    entry.set_guests_only(result.guests_only);
    entry.set_home_only(result.home_only);
  }
  auto count = [&results](CheckResult::State state) {
    return static_cast<std::uint32_t>(CountOf(results, state));
  };
  auto usability = UsabilityOf(results);
  report.set_can_be_home(usability == Usability::kFull ||
                         usability == Usability::kHomeOnly);
  report.set_takes_guests(usability == Usability::kFull ||
                          usability == Usability::kGuestsOnly);
  report.set_ok(count(CheckResult::kOk));
  report.set_degraded(count(CheckResult::kDegraded));
  report.set_missing(count(CheckResult::kMissing));
  report.set_summary(CheckSummary(results));
  return report;
}

}  // namespace ssi
