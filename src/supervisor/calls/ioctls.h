// The merged table of forwarded ioctl(2) requests, with each argument's
// direction and size. Used by descriptors.h and option_args.cc. An unlisted
// request brings the process home; that covers requests with undescribed nested
// pointers, and devices that share memory with the program (graphics, sound).
#ifndef SSI_SUPERVISOR_CALLS_IOCTLS_H_
#define SSI_SUPERVISOR_CALLS_IOCTLS_H_

#include <algorithm>
#include <array>
#include <cstddef>

#include "supervisor/calls/ioctls_devices.h"
#include "supervisor/calls/ioctls_files.h"
#include "supervisor/calls/ioctls_sockets.h"
#include "supervisor/calls/ioctls_terminals.h"

namespace ssi::supervisor::rows {

// Sorted by request, with the families last. The first match wins.
consteval auto MergeIoctls() {
  constexpr std::size_t kExact =
      std::size(kTerminalIoctls) + std::size(kFileIoctls) +
      std::size(kSocketIoctls) + std::size(kDeviceIoctls);
  std::array<IoctlRow, kExact + std::size(kIoctlFamilies)> all{};
  auto at = std::ranges::copy(kTerminalIoctls, all.begin()).out;
  at = std::ranges::copy(kFileIoctls, at).out;
  at = std::ranges::copy(kSocketIoctls, at).out;
  at = std::ranges::copy(kDeviceIoctls, at).out;
  std::ranges::sort(all.begin(), at, {}, &IoctlRow::request);
  std::ranges::copy(kIoctlFamilies, at);
  return all;
}
inline constexpr auto kIoctls = MergeIoctls();

consteval bool RequestsAreUnique() {
  return std::ranges::adjacent_find(kIoctls, {}, &IoctlRow::request) ==
         kIoctls.end();
}
static_assert(RequestsAreUnique(), "a request has two rows");

consteval auto MakeIoctlRules() {
  std::array<ArgRule, std::size(kIoctls)> rules{};
  for (std::size_t i = 0; i < rules.size(); ++i) {
    rules[i] = If(1, kIoctls[i].request, CallClass::kHome, Special::kNone,
                  kIoctls[i].mask, kIoctls[i].name);
  }
  return rules;
}
inline constexpr auto kIoctlRules = MakeIoctlRules();

}  // namespace ssi::supervisor::rows

#endif  // SSI_SUPERVISOR_CALLS_IOCTLS_H_
