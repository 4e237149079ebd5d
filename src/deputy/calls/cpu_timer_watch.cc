#include "deputy/calls/cpu_timer_watch.h"

#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "process/procfs/threads.h"
#include "process/signals/signal_queues.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

// Half a tick at HZ=250.
constexpr Nanos kMinReportInterval = 2ms;
// Requests back off to this interval while the process uses no CPU time.
constexpr Nanos kMaxReportInterval = 64ms;
// Retry interval if no report arrives, e.g. because the connection broke.
constexpr Nanos kAskAgain = 1s;

}  // namespace

CpuTimerWatch::CpuTimerWatch(Loop& loop, const Clock& clock, HostPid process,
                             const std::vector<CpuTimer>& timers, Hooks hooks)
    : clock_(clock),
      process_(process),
      hooks_(std::move(hooks)),
      deadlines_(timers, hooks_.used),
      timer_(loop),
      reported_at_(clock.Monotonic()),
      min_wait_(kMinReportInterval) {
  Check();
}

void CpuTimerWatch::OnReport() {
  reported_at_ = clock_.Monotonic();
  Nanos known{};
  for (const CpuTimer& timer : deadlines_.Left(hooks_.used)) {
    known += hooks_.used(timer);
  }
  bool idle = std::exchange(known_, known) == known;
  min_wait_ =
      idle ? std::min(2 * min_wait_, kMaxReportInterval) : kMinReportInterval;
  Check();
}

void CpuTimerWatch::Set(const CpuTimer& timer, bool absolute) {
  std::optional<Nanos> due;
  if (timer.left > Nanos(0)) {
    due = absolute ? timer.left : hooks_.used(timer) + timer.left;
  }
  deadlines_.Set(timer, due);
  min_wait_ = kMinReportInterval;
  Check();
}

void CpuTimerWatch::Check() {
  deadlines_.Fire(hooks_.used, [this](const CpuTimer& timer, int overrun) {
    return Send(timer, overrun);
  });
  auto next = deadlines_.Next(hooks_.used, hooks_.rate);
  if (!next) {
    timer_.Stop();
    return;
  }
  Nanos wait = reported_at_ + std::max(*next, min_wait_) - clock_.Monotonic();
  if (wait > 0ms) {
    timer_.Start(wait, [this] { Check(); });
  } else {
    hooks_.ask();
    timer_.Start(kAskAgain, [this] { Check(); });
  }
}

// Returns false if the previous signal is still pending: a timer queues only
// one. Any pending signal with the same number counts as the timer's here.
bool CpuTimerWatch::Send(const CpuTimer& timer, int overrun) const {
  const TimerLine& line = timer.line;
  if (timer.of != CpuTimer::Of::kPosix) {
    // HomeSignals changes si_code to SI_KERNEL.
    return ::kill(Raw(process_), line.signal) == 0;
  }
  if (line.silent) {
    return true;
  }
  HostPid to =
      line.to_thread != 0 ? HostPid{line.to_thread} : LivingThread(process_);
  auto queues = ReadSignalQueues(to);
  if (!queues || queues->IsPending(line.signal)) {
    return false;
  }
  siginfo_t info = TimerSignal(line, overrun);
  long sent =
      line.to_thread != 0
          ? ::syscall(SYS_rt_tgsigqueueinfo, Raw(process_), line.to_thread,
                      line.signal, &info)
          : ::syscall(SYS_rt_sigqueueinfo, Raw(process_), line.signal, &info);
  return sent == 0 || errno != EAGAIN;
}

}  // namespace ssi
