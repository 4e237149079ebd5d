// Feature probes for `ssictl check`. Tests each kernel feature, system setting
// and library that ssi depends on, and reports its purpose, its availability
// and a remedy. Also used by node/up/node_command.cc.
#ifndef SSI_NODE_CHECK_CHECK_H_
#define SSI_NODE_CHECK_CHECK_H_

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "proto/check.pb.h"

namespace ssi {

struct CheckResult {
  enum State {
    kOk,
    kMissing,   // required and unavailable
    kDegraded,  // limited, or optional and unavailable; see `advice`
  };
  std::string id;
  std::string what;     // description of the feature
  std::string purpose;  // why ssi needs it
  State state = kOk;
  std::string detail;        // the finding or the error; may be empty
  std::string advice;        // consequence and remedy; empty for kOk
  bool required = true;      // migration is impossible without it
  bool guests_only = false;  // required only for hosting guests
  bool home_only = false;    // required only for being a home node
};

// Runs all checks and returns them in display order. Each check exercises its
// feature in temporary child processes. A check that crashes or exceeds
// kCheckLimit counts as unavailable.
//
// SSI_PROBE=-ID,-ID in the environment forces features to count as unavailable;
// the tests of the fallback paths use this.
//
// Threads: forks, so the process must be single-threaded.
std::vector<CheckResult> RunChecks();
// Runs the lengthy tests of `ssictl check --long`, if the kernel needs them,
// and stores the result per user for RunChecks() and this machine's guests.
// Call it before RunChecks(). Fails if the result cannot be stored.
Status RunLongChecks();

// "ok", "missing" or "degraded".
std::string_view CheckStateName(CheckResult::State state);
// What the results mean for this machine.
enum class Usability {
  kFull,        // nothing that is required is missing
  kHomeOnly,    // can be a home node, but cannot host guests
  kGuestsOnly,  // can host guests, but cannot be a home node
  kNone,
};
Usability UsabilityOf(const std::vector<CheckResult>& results);
// Returns the exit status of `ssictl check`: 0 for kFull, otherwise 1.
int CheckExitStatus(const std::vector<CheckResult>& results);
// Returns one line with the count per state and the conclusion.
std::string CheckSummary(const std::vector<CheckResult>& results);
// Formats one line per check, details for those that are not ok, and the
// summary.
std::string FormatChecks(const std::vector<CheckResult>& results);

// For `--json` (AsJson in printing.h).
wire::CheckReport MakeCheckReport(const std::vector<CheckResult>& results);

}  // namespace ssi

#endif  // SSI_NODE_CHECK_CHECK_H_
