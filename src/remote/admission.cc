#include "remote/admission.h"

#include <algorithm>

#include <spdlog/spdlog.h>

#include "base/clock.h"
#include "base/fd_reserve.h"
#include "base/files.h"
#include "base/this_machine.h"
#include "migration/compatibility.h"
#include "process/cpu/cpu_features.h"
#include "process/cpu/linker_save_area.h"
#include "remote/missing_feature.h"
#include "supervisor/call_payload.h"

namespace ssi {

namespace {

std::optional<std::string> MemoryRefusal(std::uint64_t size,
                                         const GuestPolicy& policy) {
  if (policy.memory_limit != 0 && size > policy.memory_limit) {
    return fmt::format("it needs {}, and {} limits a guest to {}",
                       FormatSize(size), policy.node,
                       FormatSize(policy.memory_limit));
  }
  // Reserve an eighth of the available memory for the node itself.
  std::uint64_t available = MemInfo("MemAvailable").value_or(0);
  if (available != 0 && size > available - available / 8) {
    return fmt::format("it needs {}, and {} has {} free", FormatSize(size),
                       policy.node, FormatSize(available));
  }
  return std::nullopt;
}

std::optional<std::string> CpuRefusal(const CpuTable& home,
                                      const GuestPolicy& policy) {
  CpuTable here = CpuHere();
  auto missing =
      CpuFeatureSet::Of(home).RequiredMissingFrom(CpuFeatureSet::Of(here));
  if (!missing.empty()) {
    return fmt::format("the CPU of {} lacks {}", policy.node,
                       FormatFeatureList(missing));
  }
  // The linker will be made to save only home's registers (linker_save_mask.h).
  here.xcr0 &= home.xcr0;
  auto overflowing = OverflowingRegisters(home, here, CpuidShows::kTarget);
  if (!overflowing.empty()) {
    return fmt::format(
        "the CPU of {0} has more registers than the home node's ({1}), and "
        "saving them could overwrite the program's stack; start the program on "
        "a machine like {0}",
        policy.node, FormatFeatureList(overflowing));
  }
  return std::nullopt;
}

void WarnOfClock(const wire::AskDetails& details, const GuestPolicy& policy) {
  using namespace std::chrono_literals;
  constexpr Nanos kLogThreshold = 50ms;  // a time daemon keeps it below that
  Nanos difference = SystemClock().Real() - Nanos(details.realtime_ns());
  if (difference > kLogThreshold || difference < -kLogThreshold) {
    spdlog::warn("{}: the clock of {} differs by {} ms from this node's",
                 policy.node, details.home(), difference / 1ms);
  }
}

}  // namespace

std::optional<std::string> ReasonToRefuse(const migration::Ask& ask,
                                          const wire::AskDetails& details,
                                          const GuestPolicy& policy) {
  if (!policy.refuse.empty()) {
    return policy.refuse;
  }
  std::string version = migration::CaptureVersion(supervisor::kPayloadVersion);
  if (ask.version != version) {
    return fmt::format("{} runs ssi {}, and home runs ssi {}", policy.node,
                       version, ask.version);
  }
  auto home = CpuTableFrom(ask.features);
  if (!home) {
    return fmt::format("{}: {}", policy.node, home.error().message);
  }
  if (auto reason = CpuRefusal(*home, policy)) {
    return reason;
  }
  if (auto reason = MemoryRefusal(ask.size, policy)) {
    return reason;
  }
  if (!CheckDescriptorHeadroom()) {
    return fmt::format("{} is near its limit of open files (ulimit -Hn)",
                       policy.node);
  }
  bool numbered =
      policy.cpus.empty() || std::any_of(policy.cpus.begin(), policy.cpus.end(),
                                         [&details](unsigned cpu) {
                                           return cpu < details.possible_cpus();
                                         });
  if (!numbered) {
    return fmt::format(
        "all CPU numbers of {} are outside the home node's range", policy.node);
  }
  if (auto reason =
          PidRefusal(HomePid{details.highest_pid()}, policy.sandbox)) {
    return reason;
  }
  if (auto reason = MemlockRefusal(details.locked(), RaiseMemlockLimit())) {
    return reason;
  }
  if (!details.home_clock()) {
    WarnOfClock(details, policy);
  }
  return std::nullopt;
}

}  // namespace ssi
