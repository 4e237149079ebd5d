#include "supervisor/tracer/call_tracer.h"

#include <sched.h>
#include <sys/wait.h>
#include <unistd.h>

#include "process/procfs/proc_files.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/status_text.h"
#include "process/procfs/threads.h"
#include "supervisor/tracer/inject_filter.h"
#include "supervisor/tracer/real_ids.h"
#include "supervisor/tracer/signal_shield.h"
#include "supervisor/waits/interrupted_calls.h"

namespace ssi {

namespace {

std::uint64_t FilterCountOf(HostPid thread) {
  return StatusNumber(ReadStatus(thread), "Seccomp_filters").value_or(0);
}

HostPid EventThreadOf(HostPid thread) {
  return HostPid{
      static_cast<pid_t>(Tracee(thread).GetEventMessage().value_or(0))};
}

// A suppressed signal has only woken the thread.
Stop BehindShield(const Tracee& thread, const Stop& stop) {
  SignalShield* shield = SignalShield::Current();
  if (shield == nullptr) {
    return stop;
  }
  shield->AwaitRelease();
  return stop.kind == Stop::Kind::kSignal &&
                 shield->Suppresses(thread, stop.value)
             ? Stop{Stop::Kind::kInterrupted}
             : stop;
}

}  // namespace

CallTracer::CallTracer(Loop& loop, FileChangeObserver* observer)
    : observer_(observer),
      notified_(loop, {.on_ready = [this] { Poll(); },
                       .before =
                           [this](const Notification& call) {
                             return OnNotifiedCall(call);
                           },
                       .after =
                           [this](HostPid thread) {
                             observer_->After(thread, std::nullopt);
                           }}),
      timer_(loop) {}

CallTracer::Thread* CallTracer::Find(HostPid thread) {
  const auto found = threads_.find(thread);
  return found == threads_.end() ? nullptr : &found->second;
}

CallTracer::Thread& CallTracer::Add(HostPid thread) {
  // The tid of a dead thread may have been reused.
  if (Thread* known = Find(thread);
      known != nullptr && (known->state != State::kDead || HasExited(thread))) {
    return *known;
  }
  Thread entry(thread);
  // It may fork in turn before its parent's event is seen.
  entry.has_own_filter = any_own_filter_ && HasOwnFilter(CreatorOf(thread));
  return threads_.insert_or_assign(thread, entry).first->second;
}

HostPid CallTracer::CreatorOf(HostPid child) {
  return IsProcess(child) ? HostPid{ParentOf(child)} : ProcessOf(child);
}

Status CallTracer::Attach(HostPid process, WatchedFds watched) {
  const DirectAccess direct;
  SSI_TRY(SeizeAll(process));
  if (continued_since_dump_) {
    return Fail(ErrorCode::kRetry, "the job was continued meanwhile");
  }
  const HostPid tid = LivingThread(process);
  Thread* thread = Find(tid);
  if (thread == nullptr ||
      (thread->watched.Has(watched) &&
       (thread->was_given_filter ||
        FilterCountOf(tid) > FilterCountOf(HostPid{::getpid()})))) {
    return {};
  }
  SSI_TRY(LeaveListening(*thread));
  watched.Add(thread->watched);
  Status injected = InjectTraceFilter(thread->tracee, watched);
  thread->watched = injected ? watched : thread->watched;
  thread->was_given_filter |= injected.has_value();
  if (injected && ReadsRealIds(tid)) {
    injected = InjectIdFilter(thread->tracee);
  }
  (void)thread->tracee.Interrupt();
  Resume(*thread);
  (void)thread->tracee.Peek();
  PollThread(tid);
  return injected;
}

Status CallTracer::Seize(HostPid tid) {
  SSI_TRY(Tracee(tid).Seize(kOptions));
  const bool was_handed_over =
      Find(tid) == nullptr && notified_.has_listeners() &&
      FilterCountOf(tid) > FilterCountOf(HostPid{::getpid()});
  Thread& thread = Add(tid);
  thread.options = kOptions;
  if (was_handed_over) {
    thread.watched = WatchedFds::All();
    thread.has_own_filter = untraced_have_filters_;
  }
  return {};
}

Status CallTracer::SeizeAll(HostPid process) {
  for (const HostPid tid :
       ThreadsOf(process).value_or(std::vector<HostPid>())) {
    if (Status seized = Seize(tid);
        !seized && Find(tid) == nullptr && !HasExited(tid)) {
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
  if (!TracesWholeJob()) {
    PollFollowed();
    return;
  }
  auto event = NextEvent();
  int stops = 0;
  for (; event && stops < kMaxStops && Serve(event->first, event->second);
       ++stops) {
    recent_ = event->first;
    PollPending();
    // A stand-in's next call needs the event loop.
    if (const Thread* thread = Find(event->first);
        thread != nullptr &&
        (!thread->loan || thread->state == State::kFollowed)) {
      polling_.Begin(SystemClock().Monotonic());
    }
    event = NextEvent();
  }
  if (event &&
      (stops < kMaxStops || SystemClock().Monotonic() >= next_full_poll_)) {
    PollAllThreads();
  } else if (event) {
    ::kill(::getpid(), SIGCHLD);  // go on after the event loop's turn
  }
  PollPending();
}

// wait(2) always reports the same thread first, which hides the others.
void CallTracer::PollAllThreads() {
  for (auto at = threads_.begin(); at != threads_.end();) {
    const HostPid tid = at->first;
    PollThread(tid);
    at = threads_.upper_bound(tid);
  }
  constexpr Nanos kPausePerThread = std::chrono::microseconds(20);
  next_full_poll_ =
      SystemClock().Monotonic() + kPausePerThread * std::ssize(threads_);
}

// To wait for any child, the kernel visits them all. So the more there are, the
// more often only the likeliest is asked.
std::optional<std::pair<HostPid, Stop>> CallTracer::PeekAtRecent() {
  constexpr std::size_t kThreadsPerPeek = 4;
  if (++recent_peeks_ > threads_.size() / kThreadsPerPeek) {
    recent_peeks_ = 0;
    return PeekAnyChild();
  }
  const auto stop = Tracee(recent_).PeekNow();
  if (!stop) {
    return PeekAnyChild();
  }
  return *stop ? std::optional(std::pair(recent_, **stop)) : std::nullopt;
}

// During a burst of calls, sleeping until the next costs more than handling it.
std::optional<std::pair<HostPid, Stop>> CallTracer::NextEvent() {
  for (;; ::sched_yield()) {
    const Nanos now = SystemClock().Monotonic();
    const bool is_last = !polling_.ShouldPoll(now);
    const auto event = is_last ? PeekAnyChild() : PeekAtRecent();
    if (event) {
      polling_.End(now);
    }
    if (event || is_last) {
      return event;
    }
  }
}

void CallTracer::PollThread(HostPid thread) {
  const auto stop = Tracee(thread).PeekNow();
  if (!stop) {
    FollowRenamed(thread);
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
  Nanos delay = EndExpiredWaits();
  if (!deferred_.empty() || notified_.busy()) {
    delay = std::min<Nanos>(delay, std::chrono::milliseconds(1));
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
  } else if (thread.state == State::kWaiting) {
    EndTrappedWait(thread, stop);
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
    OnOwnStop(thread, BehindShield(thread.tracee, stop));
  }
  return true;
}

bool CallTracer::OnDeath(HostPid tid) {
  Thread* thread = Find(tid);
  if (thread != nullptr &&
      std::exchange(thread->state, State::kDead) == State::kFollowed) {
    observer_->After(tid, std::nullopt);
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

// A thread that calls execve takes over the leader's tid. If that changes its
// tid, ptrace requests fail until the stop has been consumed (kernel/ptrace.c,
// looks_like_a_spurious_pid). A borrower's stop must not be.
HostPid CallTracer::FormerTidOf(HostPid leader) {
  if (const HostPid former = EventThreadOf(leader); Raw(former) != 0) {
    return former;
  }
  const auto awaits_exec = [leader](const Thread& thread) {
    return thread.loan && thread.loan->process == leader &&
           thread.state != State::kDead &&
           (thread.loan->options & PTRACE_O_TRACEEXEC) != 0;
  };
  for (const auto& [tid, thread] : threads_) {
    if (tid != leader && awaits_exec(thread)) {
      return tid;
    }
  }
  if (const Thread* thread = Find(leader);
      thread != nullptr && awaits_exec(*thread)) {
    return leader;
  }
  (void)Tracee(leader).WaitFor(Nanos(0));
  return EventThreadOf(leader);
}

void CallTracer::OnExec(HostPid tid) {
  if (auto former = threads_.extract(FormerTidOf(tid))) {
    former.mapped().tracee = Tracee(tid);
    threads_.insert_or_assign(tid, former.mapped());
  }
  constexpr unsigned kCodeSegment32 = 0x23;
  if (const auto registers = Tracee(tid).GetRegisters();
      TracesWholeJob() && registers && registers->raw().cs == kCodeSegment32) {
    observer_->OnUnobservable(ProcLink(tid, "exe") + " is a 32-bit program");
  }
}

// The child may have stopped first, and may even be gone by now.
void CallTracer::OnChild(Thread& parent, const Stop& stop) {
  const HostPid tid = EventThreadOf(parent.tracee.pid());
  if (!Tracee(tid).PeekNow()) {
    return;
  }
  if (Find(tid) == nullptr && TracesWholeJob()) {
    ::kill(::getpid(), SIGCHLD);  // its first stop may have been passed over
  }
  Thread& child = Add(tid);
  child.has_own_filter |= parent.has_own_filter;
  if (stop.kind == Stop::Kind::kClone && !IsProcess(tid)) {
    child.watched.Add(parent.watched);
  }
  // A trap tells only which writes its filter watches.
  child.watched.Add({0, parent.watched.rewinds, parent.watched.receives});
  if (!child.loan && IsForBorrower(parent, stop)) {
    child.loan = Loan{ProcessOf(tid), parent.loan->options};
  }
  if (std::exchange(parent.last_child, tid) != tid) {
    ReportChild(parent, child, stop);
  }
}

void CallTracer::OnOwnStop(Thread& thread, const Stop& stop) {
  const Tracee tracee = thread.tracee;
  if (stop.kind == Stop::Kind::kExiting) {
    if (observer_ != nullptr) {
      observer_->OnExiting(thread.tracee.pid());
    }
    ReportExit(thread);
    if (tracee.Detach()) {
      threads_.erase(tracee.pid());
    }
    return;
  }
  if (stop.kind == Stop::Kind::kExec && ReportExec(thread)) {
    return;
  }
  if (stop.kind == Stop::Kind::kExec && !thread.has_own_filter &&
      ReadsRealIds(tracee.pid())) {
    (void)InjectIdFilterAtExec(tracee);
    return;  // it has a new stop to report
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
  ForgetDeadline(thread);
  if (stop.kind == Stop::Kind::kGroupStop) {
    thread.state = State::kListening;
    thread.stop_signal = stop.value;
    if (!ApplyIntent(thread, stop)) {
      (void)tracee.Listen();
    }
    return;
  }
  int signal = stop.kind == Stop::Kind::kSignal ? stop.value : 0;
  if (std::exchange(thread.state, State::kRunning) == State::kListening) {
    continued_since_dump_ = true;
    (void)KeepEintr(tracee);  // not earlier: a checkpoint renews such calls
  } else if (is_event_stop || signal != 0) {
    HideWakeUp(thread, signal);
  }
  if (!ApplyIntent(thread, stop)) {
    Resume(thread, signal);
  }
}

void CallTracer::Resume(Thread& thread, int signal) {
  const Loan loan = thread.loan.value_or(Loan());
  const bool is_due = (thread.wait && thread.wait->interrupted()) ||
                      thread.intent != TraceIntent::kFollow;
  // Every stop clears a pending interrupt (kernel/signal.c, ptrace_stop).
  if (thread.loan ? loan.is_interrupted : is_due || thread.wanted_until) {
    (void)thread.tracee.Interrupt();
  }
  if (loan.resumed_by == PTRACE_SYSCALL || thread.state == State::kFollowed ||
      thread.wait || thread.state == State::kWaiting) {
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
