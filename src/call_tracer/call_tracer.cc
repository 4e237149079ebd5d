#include "call_tracer/call_tracer.h"

#include <sched.h>
#include <sys/wait.h>
#include <unistd.h>

#include "call_tracer/inject_filter.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/status_text.h"
#include "process/procfs/threads.h"
#include "process/signals/signal_queues.h"
#include "waits/interrupted_calls.h"
#include "waits/timeouts.h"
#include "waits/transfer_trampoline.h"

namespace ssi {

namespace {

std::uint64_t FilterCountOf(HostPid thread) {
  return StatusNumber(ReadStatus(thread), "Seccomp_filters").value_or(0);
}

HostPid EventThreadOf(HostPid thread) {
  return HostPid{
      static_cast<pid_t>(Tracee(thread).GetEventMessage().value_or(0))};
}

}  // namespace

CallTracer::CallTracer(Loop& loop, FileChangeObserver& observer)
    : observer_(observer),
      notified_(loop, {.on_ready = [this] { Poll(); },
                       .before =
                           [this](const Notification& call) {
                             return Examine(
                                 call.thread,
                                 static_cast<std::uint64_t>(call.number),
                                 call.args);
                           },
                       .after =
                           [this](HostPid thread) {
                             observer_.After(thread, std::nullopt);
                           }}),
      timer_(loop) {}

CallTracer::Thread* CallTracer::Find(HostPid thread) {
  const auto found = threads_.find(thread);
  return found == threads_.end() ? nullptr : &found->second;
}

CallTracer::Thread& CallTracer::Add(HostPid thread) {
  Thread& entry = threads_.try_emplace(thread, thread).first->second;
  if (entry.state == State::kDead && !HasExited(thread)) {
    entry = Thread(thread);  // the tid has been reused
  }
  return entry;
}

Status CallTracer::Attach(HostPid process, WatchedFds watched) {
  const DirectAccess direct;
  SSI_TRY(SeizeAll(process));
  const HostPid tid = LivingThread(process);
  Thread* thread = Find(tid);
  if (thread == nullptr ||
      (thread->watched.Has(watched) &&
       FilterCountOf(tid) > FilterCountOf(HostPid{::getpid()}))) {
    return {};
  }
  SSI_TRY(LeaveListening(*thread));
  watched.Add(thread->watched);
  Status injected = InjectTraceFilter(thread->tracee, watched);
  thread->watched = injected ? watched : thread->watched;
  (void)thread->tracee.Interrupt();
  Resume(*thread);
  (void)thread->tracee.Peek();
  PollThread(tid);
  return injected;
}

Status CallTracer::SeizeAll(HostPid process) {
  for (const HostPid tid :
       ThreadsOf(process).value_or(std::vector<HostPid>())) {
    if (Status seized = Tracee(tid).Seize(kOptions)) {
      Add(tid).options = kOptions;
    } else if (Find(tid) == nullptr && !HasExited(tid)) {
      return seized;
    }
    PollThread(tid);
  }
  return {};
}

// Only then does the thread accept requests.
Status CallTracer::LeaveListening(Thread& thread) {
  if (thread.state == State::kListening) {
    SSI_TRY(thread.tracee.Interrupt());
    SSI_ASSIGN(const Stop stop, thread.tracee.Peek());
    if (stop.kind == Stop::Kind::kGroupStop) {
      thread.state = State::kRunning;
      return {};
    }
  }
  return Fail(ErrorCode::kRetry, "process {} was continued or killed meanwhile",
              Raw(thread.tracee.pid()));
}

void CallTracer::Poll() {
  constexpr int kMaxStops = 64;
  const DirectAccess direct;
  auto event = NextEvent();
  for (int i = 0; event && i < kMaxStops && Serve(event->first, event->second);
       ++i) {
    PollPending();
    // A stand-in's next call needs the event loop.
    if (const Thread* thread = Find(event->first);
        thread != nullptr &&
        (!thread->loan || thread->state == State::kFollowed)) {
      polling_.Begin(SystemClock().Monotonic());
    }
    event = NextEvent();
  }
  // wait(2) always reports the same thread first, which hides the others.
  has_other_events_ = event.has_value();
  for (auto at = threads_.begin(); event && at != threads_.end();) {
    const HostPid tid = at->first;
    PollThread(tid);
    at = threads_.upper_bound(tid);
  }
  PollPending();
}

// During a burst of calls, sleeping until the next costs more than handling it.
std::optional<std::pair<HostPid, Stop>> CallTracer::NextEvent() {
  for (;; ::sched_yield()) {
    const auto event = PeekAnyChild();
    const Nanos now = SystemClock().Monotonic();
    if (event) {
      polling_.End(now);
    }
    if (event || !polling_.ShouldPoll(now)) {
      return event;
    }
  }
}

void CallTracer::PollThread(HostPid thread) {
  const auto stop = Tracee(thread).PeekNow();
  if (!stop) {
    OnDeath(thread);
  } else if (*stop) {
    Serve(thread, **stop);
  }
}

// Does the work that no stop announces, and sets the timer for the rest.
void CallTracer::PollPending() {
  notified_.Poll();
  for (; !deferred_.empty(); deferred_.pop_front()) {
    Thread* thread = Find(deferred_.front());
    if (thread != nullptr && thread->state == State::kDeferred) {
      OnCall(*thread);
      thread = Find(deferred_.front());
    }
    if (thread != nullptr && thread->state == State::kDeferred) {
      break;
    }
  }
  const Nanos now = SystemClock().Monotonic();
  Nanos delay = !deferred_.empty() || notified_.busy()
                    ? std::chrono::milliseconds(1)
                    : Nanos::max();
  for (auto& [tid, thread] : threads_) {
    if (!thread.wait || thread.wait->interrupted()) {
      continue;
    }
    if (thread.wait->left().end <= now) {
      thread.wait->Interrupt(thread.tracee);
    } else {
      delay = std::min(delay, thread.wait->left().end - now);
    }
  }
  if (delay != Nanos::max()) {
    timer_.Start(delay, [this] { Poll(); });
  }
}

// Runs again for a stop that its borrower has not taken yet.
bool CallTracer::Serve(HostPid tid, const Stop& stop) {
  if (stop.Dead()) {
    return OnDeath(tid);
  }
  if (stop.kind == Stop::Kind::kExec) {
    OnExec(tid);
  }
  if (Find(tid) == nullptr && MayBeLent(tid)) {
    return false;  // its parent's event will tell
  }
  Thread& thread = Add(tid);
  if (thread.state == State::kFollowed) {
    FinishCall(thread, stop);
  }
  (void)UpdateOptions(thread);
  if (stop.kind == Stop::Kind::kFork || stop.kind == Stop::Kind::kVfork ||
      stop.kind == Stop::Kind::kClone) {
    OnChild(thread, stop);
  }
  if (IsForBorrower(thread, stop)) {
    return false;
  }
  thread.added_sleeps += stop.kind == Stop::Kind::kGroupStop ? 0 : 1;
  if (stop.kind == Stop::Kind::kSeccomp) {
    OnCall(thread);
  } else if (thread.loan) {
    Resume(thread);
  } else {
    OnOwnStop(thread, stop);
  }
  return true;
}

bool CallTracer::OnDeath(HostPid tid) {
  Thread* thread = Find(tid);
  if (thread != nullptr &&
      std::exchange(thread->state, State::kDead) == State::kFollowed) {
    observer_.After(tid, std::nullopt);
  }
  // A borrower reaps its threads.
  if (Tracee(tid).PeekNow() &&
      (thread != nullptr ? thread->loan.has_value() : MayBeLent(tid))) {
    return false;
  }
  threads_.erase(tid);
  return !(IsProcess(tid) && ParentOf(tid) == ::getpid()) &&
         ::waitpid(Raw(tid), nullptr, __WALL | WNOHANG) > 0;
}

void CallTracer::OnExec(HostPid tid) {
  // A thread that calls execve takes over the leader's tid.
  if (auto former = threads_.extract(EventThreadOf(tid))) {
    former.mapped().tracee = Tracee(tid);
    threads_.insert_or_assign(tid, former.mapped());
  }
  constexpr unsigned kCodeSegment32 = 0x23;
  if (const auto registers = Tracee(tid).GetRegisters();
      registers && registers->raw().cs == kCodeSegment32) {
    observer_.OnUnobservable(ProcLink(tid, "exe") + " is a 32-bit program");
  }
}

// The child may have stopped first, and may even be gone by now.
void CallTracer::OnChild(const Thread& parent, const Stop& stop) {
  const HostPid tid = EventThreadOf(parent.tracee.pid());
  if (!Tracee(tid).PeekNow()) {
    return;
  }
  if (Find(tid) == nullptr) {
    ::kill(::getpid(), SIGCHLD);  // its first stop may have been passed over
  }
  Thread& child = Add(tid);
  child.has_own_filter |= parent.has_own_filter;
  if (!child.loan && IsForBorrower(parent, stop)) {
    child.loan = Loan{parent.loan->options};
  }
}

void CallTracer::OnOwnStop(Thread& thread, const Stop& stop) {
  const Tracee tracee = thread.tracee;
  if (stop.kind == Stop::Kind::kExiting) {
    if (tracee.Detach()) {
      threads_.erase(tracee.pid());
    }
    return;
  }
  const bool is_event_stop = stop.kind == Stop::Kind::kGroupStop ||
                             stop.kind == Stop::Kind::kInterrupted;
  if (thread.wanted_until && is_event_stop) {
    (void)RestartIfInterrupted(tracee);
    HandOver(thread);
    return;
  }
  if (thread.wait &&
      !thread.wait->OnStop(tracee, stop, SystemClock().Monotonic())) {
    return;
  }
  thread.wait.reset();
  if (stop.kind == Stop::Kind::kGroupStop) {
    thread.state = State::kListening;
    thread.stop_signal = stop.value;
    (void)tracee.Listen();
    return;
  }
  int signal = stop.kind == Stop::Kind::kSignal ? stop.value : 0;
  if (std::exchange(thread.state, State::kRunning) == State::kListening) {
    (void)KeepEintr(tracee);  // not earlier: a checkpoint renews such calls
  } else if (is_event_stop || signal != 0) {
    HideWakeUp(thread, signal);
  }
  Resume(thread, signal);
}

// Ignored signals and PTRACE_INTERRUPT wake a traced thread, which ends some
// calls early. The kernel does not tell how long a wait had lasted, so its
// timeout begins again, but only once.
void CallTracer::HideWakeUp(Thread& thread, int& signal) {
  const HostPid tid = thread.tracee.pid();
  const Registers registers =
      thread.tracee.GetRegisters().value_or(Registers());
  const auto cut = FindPartialTransfer(tid, registers);
  if (!cut && !WasInterruptedByStop(tid, registers)) {
    return;
  }
  const auto queues = ReadSignalQueues(tid);
  if (!queues || queues->AnyNative() ||
      (signal != 0 && !queues->Ignores(signal))) {
    return;
  }
  signal = 0;
  if (cut) {
    (void)ContinueInTrampoline(thread.tracee, *cut);
    // A group-stop may have begun meanwhile. If the result stays short, as with
    // O_NONBLOCK, another stop would lead here again.
    if (thread.tracee.GetRegisters().value_or(registers).ip() !=
        registers.ip()) {
      (void)thread.tracee.Interrupt();
    }
    return;
  }
  (void)RestartIfInterrupted(thread.tracee);
  const std::uint64_t nr = registers.call_number();
  if (const auto limit = waits::UnpreservedTimeout(
          ProcessOf(tid), tid, static_cast<int>(nr), registers.args())) {
    const Nanos left = std::min<Nanos>(*limit, std::chrono::years(100));
    thread.wait.emplace(WaitDeadline{{nr, registers.args(), left},
                                     SystemClock().Monotonic() + left});
  }
}

void CallTracer::Resume(Thread& thread, int signal) {
  const Loan loan = thread.loan.value_or(Loan());
  // Every stop clears a pending interrupt (kernel/signal.c, ptrace_stop).
  if (thread.loan ? loan.is_interrupted : thread.wanted_until.has_value()) {
    (void)thread.tracee.Interrupt();
  }
  if (loan.resumed_by == PTRACE_SYSCALL || thread.state == State::kFollowed ||
      thread.wait) {
    (void)thread.tracee.StepToSyscall(signal);
  } else if (loan.resumed_by == PTRACE_SINGLESTEP) {
    (void)thread.tracee.SingleStep(signal);
  } else {
    (void)thread.tracee.Continue(signal);
  }
}

int CallTracer::StopSignalOf(HostPid thread) {
  const auto signal = [this, thread] {
    const Thread* found = Find(thread);
    return found != nullptr && found->state == State::kListening
               ? found->stop_signal
               : 0;
  };
  if (signal() == 0) {
    return 0;
  }
  // After a SIGCONT the thread either runs or has a new stop to report.
  const DirectAccess direct;
  const auto stat = StatFields::ReadThread(thread);
  PollThread(thread);
  return stat && stat->state() == 't' ? signal() : 0;
}

}  // namespace ssi
