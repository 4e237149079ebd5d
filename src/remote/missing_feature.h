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

// `error` with a hint at the line of `ssictl check` that says what this node
// lacks and what to do, unless it is of another kind: want of memory or
// processes, or something that died.
Error Lacks(std::string_view check_id, const Error& error);

// ---- process ids ------------------------------------------------------------
//
// A guest and its threads have their numbers of home. Before Linux 6.14
// kernel.pid_max counts for every pid namespace, so that a sandbox there
// refuses a higher number.

// The first number that this node does not give; 0 where it does not tell.
// SSI_PROBE=-pids_from_N plays a node with that one and an older kernel.
std::int32_t PidMax();
bool IsPlayedBeyond(HomePid pid);

// Why a process whose highest number is `highest` cannot be on a node with this
// kernel.pid_max. `can_make`: whether a sandbox there gives it all the same.
std::optional<std::string> ReasonOfPids(HomePid highest, std::int32_t pid_max,
                                        const std::function<bool()>& can_make);
// The same of this node, which tries it where that is in doubt.
std::optional<std::string> ReasonOfPids(HomePid highest, SandboxKind kind);

// What has failed is to make a process or thread with this number.
Error LacksPid(HomePid pid, const Error& error);

// ---- locked memory ----------------------------------------------------------

// What one process may lock here (RLIMIT_MEMLOCK). All of it is asked for, so
// that guests have as much.
std::uint64_t MostLocked();
// Why a process that has locked so many bytes cannot be here: it has asked that
// they are never written to a disk, and would not hear that they may be.
std::optional<std::string> ReasonOfLocks(std::uint64_t locked,
                                         std::uint64_t most);

}  // namespace ssi

#endif  // SSI_REMOTE_MISSING_FEATURE_H_
