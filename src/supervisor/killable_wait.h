// Decides whether a guest's seccomp filter may use WAIT_KILLABLE_RECV on this
// kernel. Body consults it; `ssictl check --long` records test results.
//
// With that flag, a signal does not interrupt the wait for a notification's
// reply. In Linux 5.19 to 6.17 it still does if the reply arrives at the same
// moment, and the kernel restarts the call, which then runs twice
// (seccomp_do_user_notification, kernel/seccomp.c). Linux 6.18 and the stable
// kernels of October 2025 are fixed, but a distribution's version numbers do
// not reveal that. An older kernel is therefore assumed to have the bug until
// `ssictl check --long` has tested that exact build.
#ifndef SSI_SUPERVISOR_KILLABLE_WAIT_H_
#define SSI_SUPERVISOR_KILLABLE_WAIT_H_

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace ssi::supervisor {

// Identifies a kernel build by uname(2).
struct KernelBuild {
  std::string release;
  std::string version;
  bool operator==(const KernelBuild&) const = default;

  // SSI_PROBE=-mended_waits simulates an older release.
  static KernelBuild Running();
  // Formats the build like `uname -rv`.
  [[nodiscard]] std::string Line() const;
};

enum class KillableWait {
  kFixed,     // fixed, according to the kernel release
  kCleared,   // the long test found no repeated call
  kRepeats,   // the long test found a repeated call
  kUntested,  // may repeat calls
};
[[nodiscard]] constexpr bool IsSound(KillableWait wait) {
  return wait == KillableWait::kFixed || wait == KillableWait::kCleared;
}

// `tried` holds the stored test results, in WithTrial's format.
KillableWait JudgeKillableWait(const KernelBuild& kernel,
                               std::string_view tried);
// Returns `tried` with a new result, which replaces any for the same build.
std::string WithTrial(std::string_view tried, const KernelBuild& kernel,
                      bool repeats);

// Judges the running kernel by this user's stored results.
KillableWait KillableWaitHere();
// Stores a test result for this user.
Status SaveTrial(bool repeats);

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_KILLABLE_WAIT_H_
