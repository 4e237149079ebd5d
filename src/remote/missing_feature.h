// Checks and user-facing errors for kernel features and limits that keep a
// guest off this node, such as kernel.pid_max and RLIMIT_MEMLOCK. Used by the
// admission check and by Body and Guest.
#ifndef SSI_REMOTE_MISSING_FEATURE_H_
#define SSI_REMOTE_MISSING_FEATURE_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/result.h"
#include "remote/sandbox/sandbox_kind.h"

namespace ssi {

// Returns `error` with a pointer to the line of `ssictl check` that explains
// the missing feature. Errors for lack of memory or processes, or for a dead
// process, are returned unchanged.
Error WithCheckHint(std::string_view check_id, const Error& error);

// ---- process ids ------------------------------------------------------------
//
// A guest keeps its home pid and tids. Before Linux 6.14, kernel.pid_max
// applies to every pid namespace, so a sandbox refuses higher ones.

// Returns kernel.pid_max, or 0 if it is unreadable. SSI_PROBE=-pids_from_N
// simulates an older kernel with a pid_max of N.
std::int32_t PidMax();
bool ExceedsSimulatedPidMax(HomePid pid);

// Returns why a process whose highest tid is `highest` cannot run on a node
// with this `pid_max`. `can_make` tests whether a sandbox allows that tid
// anyway.
std::optional<std::string> PidRefusal(HomePid highest, std::int32_t pid_max,
                                      const std::function<bool()>& can_make);
// The same for this node. In case of doubt, tries to create such a process.
std::optional<std::string> PidRefusal(HomePid highest, SandboxKind kind);

// Explains a failure to create a process or thread with id `pid`.
Error ExplainPidError(HomePid pid, const Error& error);

// ---- locked memory ----------------------------------------------------------

// Raises RLIMIT_MEMLOCK to the hard limit, so that guests inherit it, and
// returns that limit.
std::uint64_t RaiseMemlockLimit();
// Returns a refusal if `locked` exceeds `most`. The process relies on that
// memory never being swapped out, and would not learn that it could be.
std::optional<std::string> MemlockRefusal(std::uint64_t locked,
                                          std::uint64_t most);

}  // namespace ssi

#endif  // SSI_REMOTE_MISSING_FEATURE_H_
