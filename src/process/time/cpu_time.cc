#include "process/time/cpu_time.h"

#include <time.h>

#include <cerrno>
#include <optional>
#include <string_view>

#include "base/clock.h"
#include "base/files.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/stat_fields.h"
#include "process/time/total_cpu_time.h"

namespace ssi {

namespace {

// Splits `sum` into user and system time, using the same task's `stat`.
CpuTime Split(std::chrono::nanoseconds sum, const StatFields& stat) {
  constexpr std::size_t kUser = 14;
  constexpr std::size_t kSystem = 15;
  auto user = stat.Number(kUser).value_or(0);
  auto system = stat.Number(kSystem).value_or(0);
  // Use only their ratio, so that the parts never exceed the exact sum.
  auto ticks = user + system;
  auto share =
      ticks == 0 ? sum
                 : std::chrono::nanoseconds(static_cast<std::int64_t>(
                       static_cast<double>(sum.count()) *
                       static_cast<double>(user) / static_cast<double>(ticks)));
  return CpuTime{share, sum - share};
}

}  // namespace

Result<CpuTime> CpuTimeOf(HostPid pid) {
  const auto total = TotalCpuTimeOf(pid);
  if (!total) {
    return FailErrno(ESRCH, "CPU clock of {}", Raw(pid));
  }
  SSI_ASSIGN(auto stat, StatFields::Read(pid));
  return Split(*total, stat);
}

// Uses schedstat because only its own process can read a thread's CPU clock
// (kernel/time/posix-cpu-timers.c, pid_for_clock).
std::optional<std::uint64_t> TimeOnCpu(HostPid thread) {
  auto text = ReadProc(thread, "schedstat");
  if (!text) {
    return std::nullopt;
  }
  return ParseNumber<std::uint64_t>(
      std::string_view(*text).substr(0, text->find(' ')));
}

Result<CpuTime> CpuTimeOfThread(HostPid thread) {
  auto sum = TimeOnCpu(thread);
  if (!sum) {
    return Fail(ErrorCode::kGone, "thread {} is gone", Raw(thread));
  }
  SSI_ASSIGN(auto stat, StatFields::ReadThread(thread));
  return Split(std::chrono::nanoseconds(*sum), stat);
}

}  // namespace ssi
