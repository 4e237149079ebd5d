// The isolation levels of a guest sandbox (namespaces, Landlock, or seccomp
// only), and a probe for the strongest one that this node allows without
// privilege. The daemon probes at startup (node/run_daemon.cc).
#ifndef SSI_REMOTE_SANDBOX_SANDBOX_KIND_H_
#define SSI_REMOTE_SANDBOX_SANDBOX_KIND_H_

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/result.h"

namespace ssi {

// Strongest first. The seccomp filter is the primary barrier in all kinds; they
// differ in the second line of defense.
enum class SandboxKind : std::uint8_t {
  kNamespaces,     // user, pid, mount, time, net, ipc, uts
  kFewNamespaces,  // the first four of them
  kLandlock,       // no namespaces; denies files, TCP ports and processes
  kFilter,         // the seccomp filter only
};

// A sandbox without namespaces is called "plain": the kernel's pids and
// monotonic clocks differ from those that the guests see
// (supervisor/calls/plain.h).
constexpr bool HasNamespaces(SandboxKind kind) {
  return kind <= SandboxKind::kFewNamespaces;
}

// Returns the name shown by `ssictl nodes`.
std::string_view NameOf(SandboxKind kind);
std::optional<SandboxKind> SandboxKindNamed(std::string_view name);
// Describes what a guest could reach if it got past the filter.
std::string_view MeaningOf(SandboxKind kind);

// Tries each kind down to `weakest` and returns the first that works, or the
// last error. A lack of memory, processes or fds fails without a fallback.
Result<SandboxKind> StrongestSandbox(SandboxKind weakest);

}  // namespace ssi

#endif  // SSI_REMOTE_SANDBOX_SANDBOX_KIND_H_
