#include "checkpoint/processes/timed_waits.h"

#include <linux/futex.h>
#include <sys/syscall.h>
#include <time.h>

#include <algorithm>
#include <cerrno>
#include <optional>

#include "checkpoint/processes/held_process.h"
#include "checkpoint/processes/stopped_job.h"
#include "process/kernel.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/status_text.h"
#include "process/procfs/thread_call.h"
#include "process/procfs/threads.h"
#include "process/signals/signal_queues.h"
#include "process/time/clock_offsets.h"
#include "process/tracing/shared_tracer.h"
#include "supervisor/waits/last_sleep.h"
#include "supervisor/waits/restarted_call.h"
#include "supervisor/waits/timeouts.h"

namespace ssi::checkpoint {

namespace {

constexpr Nanos kForever = Nanos::max();

using waits::Timeout;

// Returns nullptr unless the call can be renewed: by a new restart block, or by
// calling it again with the timeout in a register.
const Timeout* FindTimed(std::uint64_t nr) {
  const Timeout* timeout = waits::TimeoutOf(static_cast<int>(nr));
  return timeout != nullptr && (timeout->has_restart_block ||
                                timeout->unit == Timeout::kMillis)
             ? timeout
             : nullptr;
}

CallArgs ArgsOf(const Wait& wait) {
  CallArgs args{};
  std::copy(wait.args().begin(), wait.args().end(), args.begin());
  return args;
}

bool HasAbsoluteTimeout(const Wait& wait) {
  constexpr std::uint64_t kOptions = FUTEX_PRIVATE_FLAG | FUTEX_CLOCK_REALTIME;
  return wait.number() == SYS_futex &&
         (wait.args(1) & ~kOptions) == FUTEX_WAIT_BITSET;
}

bool IsSameWait(const Wait& a, const Wait& b) {
  return a.thread() == b.thread() && a.stack() == b.stack() &&
         std::equal(a.args().begin(), a.args().end(), b.args().begin(),
                    b.args().end());
}

const Wait* FindBefore(const Wait& wait, const Manifest& before) {
  for (const auto& other : before.waits()) {
    if (IsSameWait(wait, other)) {
      return &other;
    }
  }
  return nullptr;
}

bool ReportsRemainingTime(const Wait& wait, const Timeout& call) {
  return call.remaining != 0 && wait.args(call.remaining) != 0;
}

// Returns the remaining time if the kernel has written it, else the timeout.
Nanos LimitOf(const Wait& wait, const Timeout& call) {
  CallArgs args = ArgsOf(wait);
  if (ReportsRemainingTime(wait, call)) {
    args.at(call.arg) = args.at(call.remaining);
  }
  return waits::TimeLeft(static_cast<int>(wait.number()), args,
                         HostPid{wait.thread()})
      .value_or(kForever);
}

Nanos After(Nanos begin, Nanos limit) {
  return limit > kForever - begin ? kForever : begin + limit;
}

// Returns the thread's current system call, or nullopt if that is not timed.
std::optional<Wait> ReadWait(HostPid thread) {
  auto seen = ReadThreadCall(thread);
  if (!seen || !seen->number ||
      (*seen->number != SYS_restart_syscall && !FindTimed(*seen->number))) {
    return std::nullopt;
  }
  Wait wait;
  wait.set_thread(Raw(thread));
  wait.set_number(*seen->number);
  wait.set_stack(Raw(seen->sp));
  wait.mutable_args()->Assign(seen->args.begin(), seen->args.end());
  return wait;
}

// Omits the stops that only tracing has caused.
std::uint64_t OwnSleeps(HostPid thread, const waits::SchedSample& sched) {
  const SharedTracer* tracer = SharedTracer::Current();
  return sched.sleeps - (tracer != nullptr ? tracer->AddedSleeps(thread) : 0);
}

std::optional<SharedTracer::SeenWait> SeenByTracer(const Wait& wait) {
  const SharedTracer* tracer = SharedTracer::Current();
  const auto seen = tracer != nullptr
                        ? tracer->LastWaitOf(HostPid{wait.thread()})
                        : std::nullopt;
  return seen && seen->args == ArgsOf(wait) ? seen : std::nullopt;
}

// Returns the wait that MarkWaits recorded, if the thread has not left it
// since, i.e. the stop was its only further sleep.
const Wait* FindMark(const Wait& wait, const Manifest& marks) {
  const Wait* mark = FindBefore(wait, marks);
  if (mark == nullptr || mark->number() != wait.number()) {
    return nullptr;
  }
  auto sched = waits::ReadSched(HostPid{wait.thread()});
  return sched &&
                 OwnSleeps(HostPid{wait.thread()}, *sched) == mark->sleeps() + 1
             ? mark
             : nullptr;
}

// Whether a pending signal has a handler and will thus interrupt the wait. Do
// not call while a HeldProcess is attached, which blocks all signals.
bool HasPendingHandler(HostPid thread) {
  const auto queues = ReadSignalQueues(thread);
  return queues && (queues->pending & ~queues->blocked & queues->caught) != 0;
}

// Returns nullopt if the thread is not in an interrupted timed wait.
Result<std::optional<Wait>> FindWait(HostPid thread, const Manifest& before,
                                     const Manifest& marks, Nanos now) {
  auto wait = ReadWait(thread);
  if (!wait) {
    return std::nullopt;
  }
  const Wait* mark = FindMark(*wait, marks);
  // A call that was restarted earlier appears as restart_syscall.
  const Wait* known = FindBefore(*wait, before);
  const auto seen = wait->number() == SYS_restart_syscall ? SeenByTracer(*wait)
                                                          : std::nullopt;
  if (wait->number() == SYS_restart_syscall && known != nullptr) {
    wait->set_number(known->number());
    // Its deadline may have passed while the job was being stopped.
    const Wait* asleep = FindMark(*wait, marks);
    if (asleep != nullptr && asleep->marked_at() < known->until()) {
      mark = known;
    }
  } else if (seen) {
    wait->set_number(seen->nr);
  } else if (wait->number() == SYS_restart_syscall) {
    const Wait* inferred = FindBefore(*wait, marks);
    wait->set_number(inferred != nullptr
                         ? inferred->number()
                         : waits::RestartedCall(ArgsOf(*wait), "0"));
    mark = FindMark(*wait, marks);
  }
  const Timeout* call = FindTimed(wait->number());
  if (call == nullptr) {
    return std::nullopt;
  }
  if (!call->has_restart_block && HasPendingHandler(thread)) {
    return std::nullopt;
  }
  SSI_ASSIGN(auto held, HeldProcess::HoldThread(thread));
  if (held->registers().result() !=
      (call->has_restart_block ? kRestartBlock : -EINTR)) {
    return std::nullopt;
  }
  const Nanos limit = LimitOf(*wait, *call);
  const Manifest none;
  if (ReportsRemainingTime(*wait, *call)) {
    wait->set_until(DeadlineOfWait(*wait, none, now, limit).count());
  } else if (mark != nullptr) {
    wait->set_until(mark->until());
  } else if (seen && known == nullptr) {
    wait->set_until(After(seen->since, limit).count());
  } else {
    wait->set_until(DeadlineOfWait(*wait, before, now, limit).count());
  }
  return wait;
}

// Returns the voluntary context switches, or nullopt if it is not stopped.
std::optional<std::uint64_t> SleepsOfStopped(HostPid process) {
  return IsGroupStopped(process)
             ? StatusNumber(ReadStatus(process), "voluntary_ctxt_switches")
             : std::nullopt;
}

// A process that has run since MarkPauses was stopped by the checkpoint itself.
void DropEndedPauses(Manifest& manifest) {
  auto& pauses = *manifest.mutable_pauses();
  pauses.erase(std::remove_if(pauses.begin(), pauses.end(),
                              [](const Pause& pause) {
                                return SleepsOfStopped(HostPid{pause.pid()}) !=
                                       pause.sleeps();
                              }),
               pauses.end());
}

Status RenewWait(const Wait& wait, Nanos now) {
  const Timeout& call = *FindTimed(wait.number());
  if (!call.has_restart_block && HasPendingHandler(HostPid{wait.thread()})) {
    return {};  // a signal has arrived meanwhile
  }
  SSI_ASSIGN(auto held, HeldProcess::HoldThread(HostPid{wait.thread()}));
  if (Raw(held->registers().sp()) != wait.stack()) {
    return {};  // a signal handler has interrupted the wait
  }
  CallArgs args = ArgsOf(wait);
  if (!HasAbsoluteTimeout(wait) && Nanos(wait.until()) != kForever) {
    const Nanos left = std::max(Nanos(1), Nanos(wait.until()) - now);
    const timespec time = InTimespec(left);
    SSI_ASSIGN(const RemoteAddr at,
               call.unit == Timeout::kMillis
                   ? RemoteAddr{}
                   : held->Place(std::as_bytes(std::span(&time, 1))));
    args = waits::WithTimeLeft(static_cast<int>(wait.number()), args, left, at);
  }
  if (!call.has_restart_block) {
    held->CallAgain(wait.number(), args);
    return {};
  }
  return held->WaitIn(wait.number(), args);
}

void NameRestartedCall(HostPid thread, std::optional<Wait>& wait) {
  if (wait && wait->number() == SYS_restart_syscall) {
    wait->set_number(waits::RestartedCall(
        ArgsOf(*wait), ReadProc(thread, "wchan").value_or("0")));
  }
}

}  // namespace

Nanos DeadlineOfWait(const Wait& wait, const Manifest& before, Nanos now,
                     Nanos limit) {
  const Wait* known = FindBefore(wait, before);
  if (known != nullptr && Nanos(known->until()) > now) {
    return Nanos(known->until());
  }
  return After(now, limit);
}

void MarkPauses(std::span<const HostPid> processes, Manifest& manifest) {
  manifest.clear_pauses();
  for (HostPid pid : processes) {
    if (auto sleeps = SleepsOfStopped(pid)) {
      Pause& pause = *manifest.add_pauses();
      pause.set_pid(Raw(pid));
      pause.set_sleeps(*sleeps);
    }
  }
}

void MarkWaits(std::span<const HostPid> processes, Manifest& manifest) {
  // If CMD itself is stopped, the user has suspended the job, and a restart
  // should resume it like fg(1).
  MarkPauses(
      SleepsOfStopped(processes.front()) ? processes.first(0) : processes,
      manifest);
  const Nanos marked_at = SystemClock().Monotonic();
  waits::SleepTimes times;
  for (HostPid pid : processes) {
    auto threads = ThreadsOf(pid);
    for (HostPid thread : threads.value_or(std::vector<HostPid>())) {
      // Read before the call, so that any later wakeup changes the sleep count.
      auto sched = waits::ReadSched(thread);
      auto wait = sched ? ReadWait(thread) : std::nullopt;
      NameRestartedCall(thread, wait);
      const Timeout* call = wait ? FindTimed(wait->number()) : nullptr;
      auto since = call != nullptr ? times.Since(*sched) : std::nullopt;
      if (const auto seen = since ? SeenByTracer(*wait) : std::nullopt;
          seen && seen->is_trapped) {
        since = seen->since;  // an ignored signal may have woken it later
      }
      if (since) {
        wait->set_sleeps(OwnSleeps(thread, *sched));
        wait->set_marked_at(marked_at.count());
        wait->set_until(After(*since, LimitOf(*wait, *call)).count());
        *manifest.add_waits() = *std::move(wait);
      }
    }
  }
}

Status FindWaits(std::span<const HostPid> processes, const Manifest& before,
                 Nanos now, Manifest& manifest) {
  DropEndedPauses(manifest);
  Manifest marks;
  marks.mutable_waits()->Swap(manifest.mutable_waits());
  for (HostPid pid : processes) {
    if (HasExited(pid)) {
      continue;
    }
    SSI_ASSIGN(auto threads, ThreadsOf(pid));
    for (HostPid thread : threads) {
      SSI_ASSIGN(auto wait, FindWait(thread, before, marks, now));
      if (wait) {
        *manifest.add_waits() = *std::move(wait);
      }
    }
  }
  return {};
}

Status RenewWaits(const Manifest& manifest, Nanos now) {
  for (const auto& wait : manifest.waits()) {
    if (FindTimed(wait.number()) == nullptr || wait.args_size() != 6) {
      return Fail(ErrorCode::kInvalid, "invalid timed wait in the manifest");
    }
    if (!HasExited(HostPid{wait.thread()})) {
      SSI_TRY(RenewWait(wait, now));
    }
  }
  for (const auto& pause : manifest.pauses()) {
    SSI_TRY(KeepStopped(HostPid{pause.pid()}));
  }
  return {};
}

}  // namespace ssi::checkpoint
