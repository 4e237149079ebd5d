// The table of feature checks that RunChecks() executes. To add a check, write
// its probe in the matching probe_*.cc, declare it in check_probes.h, and add a
// row in check_table.cc.
#ifndef SSI_NODE_CHECK_CHECK_TABLE_H_
#define SSI_NODE_CHECK_CHECK_TABLE_H_

#include <chrono>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "node/check/check.h"

namespace ssi {

// The result of a successful probe.
struct Probed {
  enum class Quality { kGood, kPoor };
  std::string detail;  // may be empty
  Quality quality = Quality::kGood;
};

// Tests one feature by using it. Runs in its own process (check_child.h), so it
// need not clean up. An Error means that the feature is unavailable.
using Probe = Result<Probed> (*)();

enum class Need {
  kRequired,   // needed for any migration
  kForGuests,  // needed only for hosting guests
  kForHome,    // needed only for being a home node
  kOptional,   // the row's advice describes the effect of its absence
};

struct CheckRow {
  std::string_view id;
  std::string_view what;
  std::string_view purpose;
  Need need;
  // The id of an earlier row that this one depends on, or "".
  std::string_view needs;
  unsigned obstacles;  // obstacles.h: settings that can forbid it
  Probe probe;
  // Shown if the feature is unavailable: the consequence, then the remedy.
  std::string_view advice;
  // Returns advice specific to the probe's error, or "" to use `advice`.
  std::string (*advise)(const Error& error) = nullptr;
};

std::span<const CheckRow> CheckTable();

// Timeout per probe. The CRIU probe needs many seconds on an overloaded
// machine.
constexpr std::chrono::milliseconds kCheckLimit{60'000};

// RunChecks() with other rows or another limit.
std::vector<CheckResult> RunChecks(
    std::span<const CheckRow> rows,
    std::chrono::milliseconds limit = kCheckLimit);

}  // namespace ssi

#endif  // SSI_NODE_CHECK_CHECK_TABLE_H_
