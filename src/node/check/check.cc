#include "node/check/check.h"

#include <functional>
#include <map>
#include <set>

#include "base/disabled_features.h"
#include "node/check/check_child.h"
#include "node/check/check_table.h"
#include "node/check/obstacles.h"

namespace ssi {

namespace {

using Ids = std::set<std::string, std::less<>>;

// Maps the id of each unavailable feature to its root cause: the first
// unavailable feature in its dependency chain.
using Absent = std::map<std::string, std::string, std::less<>>;

Result<Probed> Try(const CheckRow& row, const Ids& forced, Absent& absent,
                   std::chrono::milliseconds limit) {
  Result<Probed> found;
  std::string root(row.id);
  if (auto below = absent.find(row.needs); below != absent.end()) {
    root = below->second;
    found = Fail(ErrorCode::kUnsupported, "not tried: needs {}", root);
  } else if (forced.contains(row.id)) {
    found = Fail(ErrorCode::kUnsupported, "disabled by SSI_PROBE");
  } else {
    found = RunBounded(row.probe, limit);
  }
  if (!found) {
    absent.emplace(row.id, root);
  }
  return found;
}

std::string Advice(const CheckRow& row, const Absent& absent) {
  if (auto at = absent.find(row.id); row.need != Need::kOptional &&
                                     at != absent.end() &&
                                     at->second != row.id) {
    return fmt::format("See {}.", at->second);
  }
  std::string advice(row.advice);
  std::string settings = ObstaclesInForce(row.obstacles);
  return settings.empty() ? advice : advice + " " + settings;
}

CheckResult ResultOf(const CheckRow& row, const Result<Probed>& found,
                     const Absent& absent) {
  CheckResult result;
  result.id = row.id;
  result.what = row.what;
  result.purpose = row.purpose;
  result.required = row.need != Need::kOptional;
  result.guests_only = row.need == Need::kForGuests;
  result.home_only = row.need == Need::kForHome;
  if (!found) {
    result.state =
        result.required ? CheckResult::kMissing : CheckResult::kDegraded;
    result.detail = found.error().message;
  } else {
    result.state = found->quality == Probed::Quality::kGood
                       ? CheckResult::kOk
                       : CheckResult::kDegraded;
    result.detail = found->detail;
  }
  if (result.state != CheckResult::kOk) {
    std::string its =
        !found && row.advise != nullptr ? row.advise(found.error()) : "";
    result.advice = its.empty() ? Advice(row, absent) : its;
  }
  return result;
}

}  // namespace

std::vector<CheckResult> RunChecks(std::span<const CheckRow> rows,
                                   std::chrono::milliseconds limit) {
  Ids forced = DisabledFeatures();
  Absent absent;
  std::vector<CheckResult> results;
  for (const auto& row : rows) {
    auto found = Try(row, forced, absent, limit);
    results.push_back(ResultOf(row, found, absent));
  }
  return results;
}

std::vector<CheckResult> RunChecks() {
  return RunChecks(CheckTable());
}

std::string_view CheckStateName(CheckResult::State state) {
  switch (state) {
    case CheckResult::kOk:
      return "ok";
    case CheckResult::kMissing:
      return "missing";
    case CheckResult::kDegraded:
      return "degraded";
  }
  return "missing";
}

Usability UsabilityOf(const std::vector<CheckResult>& results) {
  bool home = true;
  bool guests = true;
  for (const auto& result : results) {
    if (result.required && result.state == CheckResult::kMissing) {
      home = home && result.guests_only;
      guests = guests && result.home_only;
    }
  }
  if (home) {
    return guests ? Usability::kFull : Usability::kHomeOnly;
  }
  return guests ? Usability::kGuestsOnly : Usability::kNone;
}

int CheckExitStatus(const std::vector<CheckResult>& results) {
  return UsabilityOf(results) == Usability::kFull ? 0 : 1;
}

}  // namespace ssi
