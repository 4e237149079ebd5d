#include "checkpoint/processes/resource_limits.h"

#include <sys/resource.h>

#include <algorithm>
#include <cerrno>
#include <set>
#include <string_view>

namespace ssi::checkpoint {
namespace {

// Pid 0 is the caller.
rlimit LimitOf(pid_t pid, unsigned resource) {
  rlimit limit{RLIM_INFINITY, RLIM_INFINITY};
  ::prlimit(pid, static_cast<__rlimit_resource>(resource), nullptr, &limit);
  return limit;
}

// Describes each selected limit that exceeds this login's hard limit.
std::vector<std::string> DescribeExcess(const Manifest& manifest,
                                        bool (SavedLimit::*is_selected)() const,
                                        std::string_view advice) {
  constexpr std::string_view kUlimitOptions = "tfdscmunlvxiqerR";
  std::set<std::string> lines;
  for (const SavedLimit& saved : manifest.limits()) {
    const rlim_t allowed = LimitOf(0, saved.resource()).rlim_max;
    if ((saved.*is_selected)() && saved.soft() > allowed &&
        saved.resource() < kUlimitOptions.size()) {
      lines.insert(fmt::format(
          "the job has raised a limit to {}, and the hard limit here is {}: {} "
          "where `ulimit -H -{}` is high enough",
          saved.soft() == RLIM_INFINITY ? "unlimited"
                                        : std::to_string(saved.soft()),
          allowed, advice, kUlimitOptions[saved.resource()]));
    }
  }
  return {lines.begin(), lines.end()};
}

}  // namespace

void SaveLimits(std::span<const HostPid> processes, Manifest& manifest) {
  for (const HostPid pid : processes) {
    for (unsigned resource = 0; resource < RLIMIT_NLIMITS; ++resource) {
      const rlimit limit = LimitOf(Raw(pid), resource);
      SavedLimit& saved = *manifest.add_limits();
      saved.set_pid(Raw(pid));
      saved.set_resource(resource);
      saved.set_soft(limit.rlim_cur);
      saved.set_hard(limit.rlim_max);
      // The namespace's init has the limits that ssirun was started with. A
      // program that takes the maximum, as Go and Java do, states no
      // requirement.
      const rlimit initial = LimitOf(1, resource);
      if (limit.rlim_cur > initial.rlim_cur) {
        saved.set_is_raised(limit.rlim_cur < initial.rlim_max);
        saved.set_is_maximized(!saved.is_raised());
      }
    }
  }
}

std::vector<std::string> UnmetLimits(const Manifest& manifest) {
  return DescribeExcess(manifest, &SavedLimit::is_raised, "restart it");
}

std::vector<std::string> LimitWarnings(const Manifest& manifest) {
  return DescribeExcess(
      manifest, &SavedLimit::is_maximized,
      "it continues with that limit; if it needs more, restart it");
}

Status RestoreLimits(const Manifest& manifest) {
  for (const SavedLimit& saved : manifest.limits()) {
    const rlim_t hard = std::min<rlim_t>(
        saved.hard(), LimitOf(saved.pid(), saved.resource()).rlim_max);
    const rlimit limit{std::min<rlim_t>(saved.soft(), hard), hard};
    if (::prlimit(saved.pid(), static_cast<__rlimit_resource>(saved.resource()),
                  &limit, nullptr) != 0 &&
        errno != ESRCH) {
      return FailErrno(errno, "restore the limits of process {}", saved.pid());
    }
  }
  return {};
}

}  // namespace ssi::checkpoint
