// Runs one feature probe in a child process with a timeout, and cleans up all
// its descendants using a process group and PR_SET_CHILD_SUBREAPER. Called by
// RunChecks() and RunLongChecks().
#ifndef SSI_NODE_CHECK_CHECK_CHILD_H_
#define SSI_NODE_CHECK_CHECK_CHILD_H_

#include <chrono>

#include "base/result.h"
#include "node/check/check_table.h"

namespace ssi {

// Returns the probe's result, or an Error if it crashes or exceeds `limit`.
//
//   caller --> guard (subreaper) --> probe (a process group) --> its helpers
//
// The guard waits for the probe, kills the group, reaps all remaining
// processes, and then passes on the result. If the caller is killed, each
// process dies with its parent.
Result<Probed> RunBounded(Probe probe, std::chrono::milliseconds limit);

}  // namespace ssi

#endif  // SSI_NODE_CHECK_CHECK_CHILD_H_
