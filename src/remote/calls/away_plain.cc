// AwayCalls: emulation for sandboxes without namespaces, where the kernel's
// pids and clocks differ from those that the program sees.
#include <sys/syscall.h>
#include <time.h>

#include <cerrno>
#include <utility>

#include "process/kernel.h"
#include "process/memory/memory.h"
#include "process/time/cpu_timers.h"
#include "remote/calls/away_calls.h"

namespace ssi {

using supervisor::CallClass;

namespace {

// Returns the program's view of `clock`, or 0 if this kernel lacks the clock.
Nanos ShownBy(clockid_t clock, const ClockOffsets& ahead) {
  timespec now{};
  return ::clock_gettime(clock, &now) == 0 ? InNanos(now) + ahead.Of(clock)
                                           : Nanos(0);
}

}  // namespace

bool AwayCalls::OnPlain(const Notification& call) {
  if (TranslatePidArgs(call)) {
    current_ = &counts_[{CallClass::kAdapted, call.number}];
    *current_ += {1, 1};
    if (call.number == SYS_clock_nanosleep) {
      ComeHome(call,
               "that clock has a different id on a node without namespaces");
    } else {
      to_renumber_ = call;
      parts_.thread.Answer(kRestartNoIntr);
    }
    return true;
  }
  if (call.number == SYS_clock_nanosleep) {
    return SleepUntil(call);
  }
  auto decision = supervisor::DecidePlain(call.number, call.args);
  if (!decision || decision->call_class == CallClass::kLocal) {
    return false;
  }
  if (decision->call_class != CallClass::kHomeKnown) {
    // The filter would have stopped this syscall for the tracer, but its
    // address is near shared memory. The local kernel must not execute it
    // unmodified.
    current_ = &counts_[{CallClass::kComeHome, call.number}];
    ++current_->calls;
    ComeHome(call, "clocks and thread ids differ on a node without namespaces");
    return true;
  }
  current_ = &counts_[{CallClass::kHomeKnown, call.number}];
  *current_ += {1, 1};
  if (call.number == SYS_getpid) {
    parts_.files.fast_path().CacheResult(call.number, Raw(parts_.followed.pid));
  }
  if (call.number != SYS_clock_gettime) {
    parts_.thread.Answer(
        Raw(call.number == SYS_getpid ? parts_.followed.pid : parts_.tid));
    return true;
  }
  const Nanos now =
      ShownBy(static_cast<clockid_t>(call.args[0]), *parts_.plain);
  const auto written =
      WriteObject(parts_.thread_id, RemoteAddr{call.args[1]}, InTimespec(now));
  parts_.thread.Answer(written ? 0 : -EFAULT);
  return true;
}

// Returns translated arguments for a local syscall that refers to the process
// or one of its threads by home id, which means another process to this kernel.
std::optional<CallArgs> AwayCalls::TranslatePidArgs(
    const Notification& call) const {
  CallArgs args = call.args;
  if (call.number == SYS_clock_getres || call.number == SYS_clock_nanosleep) {
    const auto clock = CpuClockOf(static_cast<clockid_t>(args[0]));
    args[0] |= ~std::uint64_t{7};  // pid 0: the caller's own clock
    return clock && clock->id == Raw(parts_.followed.pid) ? std::optional(args)
                                                          : std::nullopt;
  }
  const auto* row = supervisor::FindCall(call.number);
  if (row == nullptr || row->special != supervisor::Special::kOwnMemory ||
      call.number == SYS_process_madvise) {
    return std::nullopt;
  }
  // The pid remains valid after the leader has exited.
  const HomePid named{static_cast<pid_t>(args[0])};
  const auto thread = named == parts_.followed.pid ? std::optional(parts_.guest)
                                                   : hooks_.thread_of(named);
  args[0] = static_cast<std::uint64_t>(Raw(thread.value_or(HostPid{})));
  return thread ? std::optional(args) : std::nullopt;
}

// Injects the translated syscall. On failure, the original one restarts.
void AwayCalls::InjectTranslated() {
  const auto call = std::exchange(to_renumber_, std::nullopt);
  const auto args = call ? TranslatePidArgs(*call) : std::nullopt;
  if (!args) {
    return;
  }
  const Tracee& tracee = parts_.thread.tracee();
  auto registers = tracee.GetRegisters();
  if (!registers || !IsRestart(registers->result()) ||
      !registers->IsInCallWith(static_cast<std::uint64_t>(call->number),
                               call->args)) {
    return;
  }
  if (auto result = hooks_.inject(call->number, *args)) {
    registers->FinishCall(*result);
    (void)tracee.SetRegisters(*registers);
  }
}

bool AwayCalls::SleepUntil(const Notification& call) {
  const auto clock = static_cast<clockid_t>(call.args[0]);
  if ((call.args[1] & TIMER_ABSTIME) == 0 ||
      (clock != CLOCK_MONOTONIC && clock != CLOCK_BOOTTIME)) {
    return false;
  }
  auto until = ReadTimeout(parts_.thread_id, RemoteAddr{call.args[2]});
  if (!until) {
    return false;  // the kernel refuses it
  }
  current_ = &counts_[{CallClass::kLocalTold, call.number}];
  *current_ += {1, 1};
  PendingCall sleep{static_cast<std::uint64_t>(call.number), call.args,
                    *until - ShownBy(clock, *parts_.plain)};
  sleep.args[3] = 0;  // an absolute sleep reports no remaining time
  // As in the kernel, an interrupted absolute sleep restarts from the
  // beginning.
  parts_.sleeper.GoOn(sleep, [this](std::int64_t result) {
    (void)parts_.sleeper.TakePending();
    Answer(result == kRestartBlock ? kRestartNoHand : result);
  });
  return true;
}

}  // namespace ssi
