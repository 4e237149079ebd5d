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
      // The space's init has the limits that ssirun was started with. A program
      // that takes all it can get, as Go and Java do, names no need.
      saved.set_is_raised(limit.rlim_cur > LimitOf(1, resource).rlim_cur &&
                          limit.rlim_cur < limit.rlim_max);
    }
  }
}

std::vector<std::string> UnmetLimits(const Manifest& manifest) {
  constexpr std::string_view kUlimitOptions = "tfdscmunlvxiqerR";
  std::set<std::string> reasons;
  for (const SavedLimit& saved : manifest.limits()) {
    const rlim_t allowed = LimitOf(0, saved.resource()).rlim_max;
    if (saved.is_raised() && saved.soft() > allowed &&
        saved.resource() < kUlimitOptions.size()) {
      reasons.insert(
          fmt::format("it has raised a limit to {}, and the hard limit here is "
                      "{}: restart it where `ulimit -H -{}` is high enough",
                      saved.soft(), allowed, kUlimitOptions[saved.resource()]));
    }
  }
  return {reasons.begin(), reasons.end()};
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
