// Calls that are answered here because the kernel has other numbers and clocks
// than the program knows: in a sandbox without namespaces.
#include <sys/syscall.h>
#include <time.h>

#include <cerrno>
#include <utility>

#include "process/time/cpu_timers.h"
#include "process/kernel.h"
#include "process/memory/memory.h"
#include "remote/calls/away_calls.h"

namespace ssi {

using supervisor::CallClass;

namespace {

// What the program's clock shows; 0 where this kernel has no such one.
Nanos ShownBy(clockid_t clock, const ClockOffsets& ahead) {
  timespec now{};
  return ::clock_gettime(clock, &now) == 0 ? InNanos(now) + ahead.Of(clock)
                                           : Nanos(0);
}

}  // namespace

bool AwayCalls::OnPlain(const Notification& call) {
  if (Renumbered(call)) {
    current_ = &counts_[{CallClass::kAdapted, call.number}];
    *current_ += {1, 1};
    if (call.number == SYS_clock_nanosleep) {
      ComeHome(call,
               "a node without namespaces knows that clock by another number");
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
    // The filter would have stopped it for the tracer, but its address is near
    // shared memory. The kernel here must not make it as it is.
    current_ = &counts_[{CallClass::kComeHome, call.number}];
    ++current_->calls;
    ComeHome(call, "a node without namespaces has other clocks and thread ids");
    return true;
  }
  current_ = &counts_[{CallClass::kHomeKnown, call.number}];
  *current_ += {1, 1};
  if (call.number == SYS_getpid) {
    parts_.files.fast_path().Know(call.number, Raw(parts_.followed.pid));
  }
  if (call.number != SYS_clock_gettime) {
    parts_.thread.Answer(
        Raw(call.number == SYS_getpid ? parts_.followed.pid : parts_.tid));
    return true;
  }
  const Nanos now =
      ShownBy(static_cast<clockid_t>(call.args[0]), *parts_.plain);
  const auto written =
      WriteObject(parts_.thread_id, RemoteAddr{call.args[1]}, TimespecOf(now));
  parts_.thread.Answer(written ? 0 : -EFAULT);
  return true;
}

// Of a call that names the process or one of its threads by its number, and
// that the kernel here would make: to that it is somebody else.
std::optional<CallArgs> AwayCalls::Renumbered(const Notification& call) const {
  CallArgs args = call.args;
  if (call.number == SYS_clock_getres || call.number == SYS_clock_nanosleep) {
    const auto clock = CpuClockOf(static_cast<clockid_t>(args[0]));
    args[0] |= ~std::uint64_t{7};  // the caller's: that of the number 0
    return clock && clock->id == Raw(parts_.followed.pid) ? std::optional(args)
                                                          : std::nullopt;
  }
  const auto* row = supervisor::FindCall(call.number);
  if (row == nullptr || row->special != supervisor::Special::kOwnMemory ||
      call.number == SYS_process_madvise) {
    return std::nullopt;
  }
  // The first thread's number is the process's, also when that one has ended.
  const HomePid named{static_cast<pid_t>(args[0])};
  const auto thread = named == parts_.followed.pid ? std::optional(parts_.guest)
                                                   : hooks_.thread_of(named);
  args[0] = static_cast<std::uint64_t>(Raw(thread.value_or(HostPid{})));
  return thread ? std::optional(args) : std::nullopt;
}

// Where that fails, the call is made again.
void AwayCalls::MakeRenumbered() {
  const auto call = std::exchange(to_renumber_, std::nullopt);
  const auto args = call ? Renumbered(*call) : std::nullopt;
  if (!args) {
    return;
  }
  const Tracee& tracee = parts_.thread.tracee();
  auto registers = tracee.GetRegisters();
  if (!registers || !IsRestart(registers->result()) ||
      !registers->InThis(static_cast<std::uint64_t>(call->number),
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
  auto until = ReadTimeLimit(parts_.thread_id, RemoteAddr{call.args[2]});
  if (!until) {
    return false;  // the kernel refuses it
  }
  current_ = &counts_[{CallClass::kLocalTold, call.number}];
  *current_ += {1, 1};
  PendingCall sleep{static_cast<std::uint64_t>(call.number), call.args,
                    *until - ShownBy(clock, *parts_.plain)};
  sleep.args[3] = 0;  // of a point in time no rest is told
  // As the kernel has it: interrupted, it is made again from its start.
  parts_.sleeper.GoOn(sleep, [this](std::int64_t result) {
    (void)parts_.sleeper.TakePending();
    Answer(result == kRestartBlock ? kRestartNoHand : result);
  });
  return true;
}

}  // namespace ssi
