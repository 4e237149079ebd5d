#include "process/tracing/signal_requeue.h"

#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <utility>

#include "process/signals/signal_queues.h"
#include "process/tracing/stop_storm.h"

namespace ssi {

namespace {

bool ShouldStillStop(HostPid thread) {
  auto queues = ReadSignalQueues(thread);
  return queues && !queues->IsPending(SIGCONT);
}

constexpr std::uint64_t kEverySignal = ~std::uint64_t{0};

// Picks a dummy signal that programs do not normally send; Linux never uses
// SIGSTKFLT. It must not be pending already, or the two would merge.
int CarrierFor(HostPid thread) {
  constexpr std::array kUnused = {SIGSTKFLT, SIGPWR, SIGXFSZ};
  auto queues = ReadSignalQueues(thread);
  auto free = std::find_if(kUnused.begin(), kUnused.end(), [&](int signal) {
    return !queues || !queues->IsPending(signal);
  });
  return free == kUnused.end() ? kUnused[0] : *free;
}

}  // namespace

Status EnterDelivery(const Tracee& thread, int signal, bool& stop_pending) {
  const int carrier = CarrierFor(thread.pid());
  SSI_TRY(thread.SetSignalMask(kEverySignal & ~SignalBit(carrier)));
  ::syscall(SYS_tkill, Raw(thread.pid()), carrier);
  StopStorm storm;
  for (;;) {
    SSI_TRY(thread.Continue(std::exchange(signal, 0)));
    SSI_ASSIGN(Stop stop, thread.Wait());
    if (stop.Dead()) {
      return Fail(ErrorCode::kGone, "process {} died: {}", Raw(thread.pid()),
                  stop.Describe());
    }
    if (stop.kind == Stop::Kind::kSignal && stop.value == carrier) {
      return thread.SetSignalMask(kEverySignal);
    }
    stop_pending |= stop.kind == Stop::Kind::kSignal && stop.value == SIGSTOP;
    storm.OnStop(thread);
  }
}

void StopAgain(HostPid thread) {
  if (ShouldStillStop(thread)) {
    ::kill(Raw(thread), SIGSTOP);
  }
}

Result<int> RedeliverSigstop(const Tracee& thread) {
  SSI_ASSIGN(std::uint64_t mask, thread.GetSignalMask());
  bool stop_pending = false;  // a second SIGSTOP changes nothing
  SSI_TRY(EnterDelivery(thread, 0, stop_pending));
  bool stops = ShouldStillStop(thread.pid());
  SSI_TRY(thread.SetSignalMask(mask));
  return stops ? SIGSTOP : 0;
}

bool IsSentTrap(const Tracee& thread, const Stop& stop) {
  if (stop.kind != Stop::Kind::kSignal || stop.value != SIGTRAP) {
    return false;
  }
  auto info = thread.GetSignalInfo();
  return info && info->si_code <= SI_USER;  // real traps have a positive code
}

Status HoldTrap(const Tracee& thread) {
  SSI_TRY(thread.SetSignalMask(kEverySignal));
  return thread.Continue(SIGTRAP);
}

Status RequeueSignal(const Tracee& thread, const siginfo_t& info,
                     bool& stop_pending) {
  SSI_TRY(EnterDelivery(thread, 0, stop_pending));
  SSI_TRY(thread.SetSignalInfo(info));
  return EnterDelivery(thread, info.si_signo, stop_pending);
}

}  // namespace ssi
