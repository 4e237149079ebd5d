#include "remote/missing_feature.h"

#include <sys/resource.h>

#include <cerrno>

#include "base/disabled_features.h"
#include "base/files.h"
#include "remote/sandbox/sandbox.h"

namespace ssi {

namespace {

std::optional<std::int32_t> SimulatedPidMax() {
  constexpr std::string_view kPlayed = "pids_from_";
  for (const auto& name : DisabledFeatures()) {
    if (name.starts_with(kPlayed)) {
      return ParseNumber<std::int32_t>(
          std::string_view(name).substr(kPlayed.size()));
    }
  }
  return std::nullopt;
}

bool CanMake(HomePid pid, SandboxKind kind) {
  if (!HasNamespaces(kind)) {
    return true;  // the kernel never sees this pid
  }
  if (ExceedsSimulatedPidMax(pid)) {
    return false;
  }
  // Other failures are better reported when the guest is built.
  auto sandbox = Sandbox::Make(kind);
  auto made = sandbox ? sandbox->Spawn(pid, RemoteAddr{kSiteFrom})
                      : std::unexpected(sandbox.error());
  return made || made.error().sys_errno != EINVAL;
}

}  // namespace

Error WithCheckHint(std::string_view check_id, const Error& error) {
  bool other = error.sys_errno == ENOMEM || error.sys_errno == EAGAIN ||
               error.code == ErrorCode::kGone;
  return other ? error
               : Error{error.code,
                       fmt::format("{} (see {} in ssictl check on that node)",
                                   error.message, check_id),
                       error.sys_errno};
}

std::int32_t PidMax() {
  if (auto played = SimulatedPidMax()) {
    return *played;
  }
  auto text = ReadFile("/proc/sys/kernel/pid_max");
  return text ? ParseNumber<std::int32_t>(
                    std::string_view(*text).substr(0, text->find('\n')))
                    .value_or(0)
              : 0;
}

bool ExceedsSimulatedPidMax(HomePid pid) {
  auto played = SimulatedPidMax();
  return played && Raw(pid) >= *played;
}

std::optional<std::string> PidRefusal(HomePid highest, std::int32_t pid_max,
                                      const std::function<bool()>& can_make) {
  if (pid_max <= 0 || Raw(highest) < pid_max || can_make()) {
    return std::nullopt;
  }
  constexpr std::int32_t kPidMaxLimit = 4 << 20;  // PID_MAX_LIMIT with 64 bits
  return fmt::format(
      "it has pid {} at home, but on that node kernel.pid_max is {}: raise it "
      "to the home node's value (sysctl -w kernel.pid_max={})",
      Raw(highest), pid_max, kPidMaxLimit);
}

std::optional<std::string> PidRefusal(HomePid highest, SandboxKind kind) {
  return PidRefusal(highest, PidMax(),
                    [highest, kind] { return CanMake(highest, kind); });
}

Error ExplainPidError(HomePid pid, const Error& error) {
  auto refused = error.sys_errno == EINVAL
                     ? PidRefusal(pid, PidMax(), [] { return false; })
                     : std::nullopt;
  return refused ? Error{ErrorCode::kUnsupported, *refused, EINVAL}
                 : WithCheckHint("set_tid", error);
}

std::uint64_t RaiseMemlockLimit() {
  rlimit limit{};
  ::getrlimit(RLIMIT_MEMLOCK, &limit);
  if (limit.rlim_cur < limit.rlim_max) {
    limit.rlim_cur = limit.rlim_max;
    ::setrlimit(RLIMIT_MEMLOCK, &limit);
  }
  return limit.rlim_cur;
}

std::optional<std::string> MemlockRefusal(std::uint64_t locked,
                                          std::uint64_t most) {
  if (locked <= most) {
    return std::nullopt;
  }
  return fmt::format(
      "it has locked {} of its memory, but the limit there is {} "
      "(RLIMIT_MEMLOCK of ssid)",
      FormatSize(locked), FormatSize(most));
}

}  // namespace ssi
