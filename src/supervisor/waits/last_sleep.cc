#include "supervisor/waits/last_sleep.h"

#include <sched.h>

#include <algorithm>

#include "base/files.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/thread_call.h"
#include "process/tracing/shared_tracer.h"

namespace ssi::waits {

namespace {

// "name    :   value" in a line of its own.
std::string_view FieldOf(std::string_view text, std::string_view name) {
  const auto at = text.find(name);
  const auto colon = text.find(':', at == text.npos ? text.size() : at);
  if (colon == text.npos) {
    return {};
  }
  const auto from =
      std::min(text.find_first_not_of(' ', colon + 1), text.size());
  return text.substr(from, text.find('\n', from) - from);
}

std::optional<Nanos> MeasureSchedClockOffset(std::int64_t cpu) {
  cpu_set_t before;
  cpu_set_t only;
  CPU_ZERO(&only);
  CPU_SET(static_cast<std::size_t>(cpu), &only);
  if (cpu < 0 || cpu >= CPU_SETSIZE ||
      ::sched_getaffinity(0, sizeof before, &before) != 0 ||
      ::sched_setaffinity(0, sizeof only, &only) != 0) {
    return std::nullopt;
  }
  ::sched_yield();  // updates se.exec_start
  auto text = ReadFile("/proc/thread-self/sched");
  const Nanos now = SystemClock().Monotonic();
  (void)::sched_setaffinity(0, sizeof before, &before);
  auto sched = text ? ParseSched(*text) : std::nullopt;
  return sched ? std::optional(now - sched->ran) : std::nullopt;
}

}  // namespace

std::optional<SchedSample> ParseSched(std::string_view text) {
  // Milliseconds with a fraction of six digits.
  const auto ran = FieldOf(text, "\nse.exec_start");
  const auto point = std::min(ran.find('.'), ran.size());
  auto whole = ParseNumber<std::int64_t>(ran.substr(0, point));
  auto rest =
      ParseNumber<std::int64_t>(ran.substr(std::min(point + 1, ran.size())));
  auto sleeps =
      ParseNumber<std::uint64_t>(FieldOf(text, "\nnr_voluntary_switches"));
  if (!whole || !rest || !sleeps) {
    return std::nullopt;
  }
  return SchedSample{Nanos(*whole * 1'000'000 + *rest), *sleeps};
}

std::optional<SchedSample> ReadSched(HostPid thread) {
  constexpr std::size_t kProcessor = 39;  // proc_pid_stat(5)
  auto sched = ParseSched(ReadProc(thread, "sched").value_or(""));
  const auto stat = StatFields::ReadThread(thread);
  if (!sched || !stat) {
    return std::nullopt;
  }
  sched->cpu = stat->Number(kProcessor).value_or(-1);
  return sched;
}

std::optional<Nanos> SleptUntilStop(HostPid thread, const SchedSample& before) {
  if (const SharedTracer* tracer = SharedTracer::Current()) {
    // The tracer sees each of these calls begin, and adds stops of its own.
    const auto seen = tracer->LastWaitOf(thread);
    const auto call = ReadThreadCall(thread);
    if (seen && seen->is_trapped && call && call->number == seen->nr &&
        call->args == seen->args) {
      return SystemClock().Monotonic() - seen->since;
    }
  }
  const auto now = ReadSched(thread);
  // The stop itself counts as one switch.
  return now && now->cpu == before.cpu && now->sleeps == before.sleeps + 1
             ? std::optional(std::max(Nanos(0), now->ran - before.ran))
             : std::nullopt;
}

std::optional<Nanos> SleepTimes::Since(const SchedSample& sched) {
  auto [ahead, is_new] = ahead_.try_emplace(sched.cpu);
  if (is_new) {
    ahead->second = MeasureSchedClockOffset(sched.cpu);
  }
  return ahead->second ? std::optional(sched.ran + *ahead->second)
                       : std::nullopt;
}

}  // namespace ssi::waits
