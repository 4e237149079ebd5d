#include "deputy/cpu_limit.h"

#include <signal.h>

#include <algorithm>

#include "process/time/cpu_time.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

// A process at home can change its limit at any time without us noticing.
constexpr Nanos kPollInterval = 500ms;
constexpr Nanos kMinWait = 4ms;  // about one kernel tick
constexpr Nanos kReportLimit = 1s;

Nanos InNanos(rlim_t seconds) {
  constexpr rlim_t kMaxSeconds = rlim_t{1} << 32;
  return std::chrono::seconds(std::min(seconds, kMaxSeconds));
}

}  // namespace

CpuLimit::CpuLimit(Loop& loop, const Clock& clock, HostPid pid, Hooks hooks)
    : clock_(clock),
      pid_(pid),
      hooks_(std::move(hooks)),
      timer_(loop),
      reported_at_(clock.Monotonic()) {
  ScheduleCheck(0ms);
}

Nanos CpuLimit::Known() const {
  auto here = CpuTimeOf(pid_);
  return hooks_.used_away() + (here ? here->user + here->system : Nanos(0));
}

void CpuLimit::ScheduleCheck(Nanos wait) {
  timer_.Start(wait, [this] { Check(); });
}

void CpuLimit::OnReport() {
  reported_at_ = clock_.Monotonic();
  if (std::exchange(asked_, false)) {
    Check();
  }
}

void CpuLimit::Check() {
  rlimit limit{};
  if (::prlimit(Raw(pid_), RLIMIT_CPU, nullptr, &limit) != 0) {
    return;  // the process has exited
  }
  if (limit.rlim_cur == RLIM_INFINITY) {
    ScheduleCheck(kPollInterval);
    return;
  }
  Nanos used = Known();
  Nanos next = InNanos(std::min(limit.rlim_cur, limit.rlim_max));
  if (used >= next) {
    Reach(limit, used);
    return;
  }
  // Estimate of the remote CPU time since the last report.
  Nanos since = clock_.Monotonic() - reported_at_;
  Nanos left = next - used - since;
  if (left <= 0ms && !asked_ && hooks_.ask()) {
    asked_ = true;
    ScheduleCheck(kReportLimit);
    return;
  }
  asked_ = false;
  ScheduleCheck(std::clamp(left, kMinWait, kPollInterval));
}

// Mirrors the kernel's check_process_timers().
void CpuLimit::Reach(const rlimit& limit, Nanos used) {
  if (limit.rlim_max != RLIM_INFINITY && used >= InNanos(limit.rlim_max)) {
    ::kill(Raw(pid_), SIGKILL);
    return;
  }
  // The handler must see the raised limit.
  rlimit later{limit.rlim_cur + 1, limit.rlim_max};
  (void)::prlimit(Raw(pid_), RLIMIT_CPU, &later, nullptr);
  ::kill(Raw(pid_), SIGXCPU);
  ScheduleCheck(kMinWait);
}

}  // namespace ssi
