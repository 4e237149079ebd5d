// The sandboxes that a node can have, by what it lets its users make.
#ifndef SSI_REMOTE_SANDBOX_SANDBOX_KIND_H_
#define SSI_REMOTE_SANDBOX_SANDBOX_KIND_H_

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/result.h"

namespace ssi {

// The strongest first. In all of them the filter is what keeps a guest from the
// node; they differ in what stands behind it.
enum class SandboxKind : std::uint8_t {
  kNamespaces,     // user, pid, mount, time, net, ipc, uts: an empty world
  kFewNamespaces,  // the first four of them
  kLandlock,       // none; no file, TCP port or process of the node
  kFilter,         // none, and nothing behind the filter
};

// Without them a sandbox is "plain": the kernel gives its guests other numbers
// and monotonic clocks than they know (supervisor/calls/plain.h).
constexpr bool HasNamespaces(SandboxKind kind) {
  return kind <= SandboxKind::kFewNamespaces;
}

// One word, as `ssictl nodes` has it.
std::string_view NameOf(SandboxKind kind);
std::optional<SandboxKind> SandboxKindNamed(std::string_view name);
// What a guest that got past the filter would find, and what it costs.
std::string_view MeaningOf(SandboxKind kind);

// Tries them in their order, whichever step is refused; fails with the reason
// for the last. Want of memory or processes is no refusal.
Result<SandboxKind> StrongestSandbox(SandboxKind weakest);

}  // namespace ssi

#endif  // SSI_REMOTE_SANDBOX_SANDBOX_KIND_H_
