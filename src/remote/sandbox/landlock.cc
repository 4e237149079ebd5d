#include "remote/sandbox/landlock.h"

#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdint>

#include "base/disabled_features.h"

namespace ssi {

namespace {

// landlock_ruleset_attr: rights on files, on the network, and scopes. A kernel
// refuses each one that it does not know.
using LandlockRights = std::array<std::uint64_t, 3>;
constexpr std::array<unsigned, 3> kLandlockBits = {17, 4, 2};
constexpr std::uint64_t kRightsOfFirstLandlock = (1U << 13) - 1;

UniqueFd Forbid(const LandlockRights& rights) {
  return UniqueFd(static_cast<int>(
      ::syscall(SYS_landlock_create_ruleset, rights.data(), sizeof rights, 0)));
}

}  // namespace

Result<UniqueFd> CreateDenyAllRuleset() {
  if (IsFeatureDisabled("landlock")) {
    return FailErrno(EOPNOTSUPP, "Landlock");
  }
  LandlockRights rights = {kRightsOfFirstLandlock, 0, 0};
  UniqueFd rules = Forbid(rights);
  if (!rules.valid()) {
    return FailErrno(errno, "Landlock");
  }
  for (std::size_t field = 0; field < rights.size(); ++field) {
    for (unsigned bit = 0; bit < kLandlockBits.at(field); ++bit) {
      LandlockRights more = rights;
      more.at(field) |= std::uint64_t{1} << bit;
      if (UniqueFd taken = more == rights ? UniqueFd() : Forbid(more);
          taken.valid()) {
        rights = more;
        rules = std::move(taken);
      }
    }
  }
  return rules;
}

bool EnterLandlock(int rules) {
  return ::syscall(SYS_landlock_restrict_self, rules, 0) == 0;
}

}  // namespace ssi
