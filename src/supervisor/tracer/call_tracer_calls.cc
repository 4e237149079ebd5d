// CallTracer: the calls that the filter traps.
#include <sched.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "process/procfs/proc_files.h"
#include "process/procfs/status_text.h"
#include "process/procfs/threads.h"
#include "supervisor/tracer/call_tracer.h"
#include "supervisor/tracer/inject_filter.h"
#include "supervisor/tracer/real_ids.h"
#include "supervisor/tracer/signal_shield.h"
#include "supervisor/tracer/trapped_calls.h"
#include "supervisor/waits/timeouts.h"

namespace ssi {

namespace {

// The /proc files of a process belong to root if it is not dumpable, and also
// once it has been killed and has lost its memory.
bool IsInspectable(HostPid thread) {
  return ::access(ProcPath(thread, "fd").c_str(), X_OK) == 0 ||
         errno != EACCES || StatusField(ReadStatus(thread), "VmSize").empty();
}

}  // namespace

void CallTracer::OnCall(Thread& thread) {
  const Tracee tracee = thread.tracee;
  const State before = std::exchange(thread.state, State::kRunning);
  const auto call = tracee.GetCallInfo();
  if (!call || call->op != PTRACE_SYSCALL_INFO_SECCOMP) {
    return;  // killed
  }
  // Only ssi's injected calls are single-stepped.
  if (thread.loan && thread.loan->resumed_by == PTRACE_SINGLESTEP) {
    Resume(thread);
    return;
  }
  const std::uint64_t nr = call->seccomp.nr;
  CallArgs args{};
  std::copy_n(call->seccomp.args, args.size(), args.begin());
  if (!thread.wait && waits::TimeoutOf(static_cast<int>(nr)) != nullptr) {
    BeginTrappedWait(thread, nr, args);
  }
  thread.watched.Add({static_cast<std::uint16_t>(call->seccomp.ret_data)});
  if (nr == SYS_ptrace && args[0] == PTRACE_TRACEME && !thread.loan &&
      !thread.has_own_filter && HasSeccompNotifications()) {
    if (PostponeCall(tracee)) {
      HandOver(thread);
    }
    return;
  }
  const Verdict verdict = Examine(tracee.pid(), nr, args);
  if (verdict.action == Verdict::Action::kDefer) {
    thread.state = State::kDeferred;
    if (before != State::kDeferred) {
      (void)tracee.WaitFor(Nanos(0));  // or the stop would be reported again
      deferred_.push_back(tracee.pid());
    }
    return;
  }
  if (!thread.watched.Has(verdict.watch)) {
    if (PostponeCall(tracee)) {
      Watch(thread, verdict.watch);
    }
    return;  // it has a new stop to report
  }
  if (verdict.action == Verdict::Action::kFollow || MayNameUnmappedIds(nr)) {
    thread.state = State::kFollowed;
  } else if (verdict.action == Verdict::Action::kSkip || nr == SYS_clone) {
    Registers registers = tracee.GetRegisters().value_or(Registers());
    args[0] &= ~std::uint64_t{CLONE_UNTRACED};
    verdict.action == Verdict::Action::kRun
        ? registers.SetArgs(args)
        : registers.SkipCall(verdict.result);
    (void)tracee.SetRegisters(registers);
  }
  Resume(thread);
}

CallTracer::Verdict CallTracer::Examine(HostPid thread, std::uint64_t nr,
                                        const CallArgs& args) {
  const TrappedCall* call = FindTrappedCall(nr, args);
  if (call == nullptr && MayNameUnmappedIds(nr)) {
    return {};
  }
  if (call == nullptr) {
    // The program's own filter asks for a tracer, and it has none.
    return {Verdict::Action::kSkip, -ENOSYS};
  }
  if (SignalShield* shield = SignalShield::Current()) {
    shield->OnCall(thread, nr, args);
  }
  if (call->kind && !IsInspectable(thread)) {
    observer_->OnUnobservable(
        ReadThreadName(thread).value_or("a process") +
        " is not dumpable, so its changes cannot be seen");
    return {};
  }
  if (const auto change = DecodeFileChange(thread, nr, args)) {
    return observer_->Before(*change);
  }
  if (nr == SYS_connect || nr == SYS_bind) {
    return observer_->BeforeSocketCall(thread, nr, args);
  }
  if (nr == SYS_ptrace && args[0] != PTRACE_TRACEME) {
    return OnAttachRequest(HostPid{static_cast<pid_t>(args[1])});
  }
  if (nr == SYS_io_uring_enter) {
    observer_->OnUnobservable(ReadThreadName(thread).value_or("a process") +
                              " uses io_uring");
  }
  // Without a program, these calls only probe the kernel.
  if ((nr == SYS_seccomp || nr == SYS_prctl) && args[2] != 0) {
    any_own_filter_ = true;
    for (const HostPid tid :
         ThreadsOf(ProcessOf(thread)).value_or(std::vector{thread})) {
      Thread* sibling = Find(tid);
      (sibling != nullptr ? sibling->has_own_filter : untraced_have_filters_) =
          true;
    }
    // Its filter may forbid adding ours later.
    return {.watch = WatchedFds::All()};
  }
  return {};
}

// A checkpoint makes a thread traced again, but its calls still arrive here.
CallTracer::Verdict CallTracer::OnNotifiedCall(const Notification& call) {
  if (call.number == SYS_ptrace && call.args[0] == PTRACE_TRACEME) {
    return OnAttachRequest(call.thread);
  }
  return Examine(call.thread, static_cast<std::uint64_t>(call.number),
                 call.args);
}

// A thread that stays lent, as a stand-in does, cannot be attached to.
CallTracer::Verdict CallTracer::OnAttachRequest(HostPid target) {
  Thread* thread = Find(target);
  if (thread == nullptr || thread->has_own_filter ||
      !HasSeccompNotifications()) {
    return {};
  }
  const Nanos now = SystemClock().Monotonic();
  if (!thread->wanted_until) {
    thread->wanted_until = now + std::chrono::seconds(10);
    ForgetDeadline(*thread);
    if (!thread->loan) {
      (void)thread->tracee.Interrupt();
    }
  }
  if (now < *thread->wanted_until) {
    return {Verdict::Action::kDefer};
  }
  thread->wanted_until.reset();
  return {};
}

void CallTracer::YieldToDebugger() {
  auto* self = dynamic_cast<CallTracer*>(SharedTracer::Current());
  if (self == nullptr) {
    return;
  }
  const DirectAccess direct;
  for (auto at = self->threads_.begin(); at != self->threads_.end();) {
    auto& [tid, thread] = *at++;
    if (thread.loan) {
      continue;
    }
    if (self->TracesWholeJob()) {
      self->OnAttachRequest(tid);
    } else if (thread.intent == TraceIntent::kFollow) {
      self->ChangeIntent(thread, TraceIntent::kDetach);
    }
  }
}

// A thread that was killed in the call still has the result in its exit stop.
void CallTracer::FinishCall(Thread& thread, const Stop& stop) {
  thread.state = State::kRunning;
  auto registers = thread.tracee.GetRegisters();
  if (registers && stop.kind == Stop::Kind::kSyscall &&
      MayNameUnmappedIds(registers->call_number())) {
    CorrectUnmappedIds(thread.tracee, *registers);
  }
  const WatchedFds fds = observer_->After(
      thread.tracee.pid(),
      registers ? std::optional(registers->result()) : std::nullopt);
  if (stop.kind == Stop::Kind::kSyscall) {
    Watch(thread, fds);
  }
}

void CallTracer::Watch(Thread& thread, WatchedFds fds) {
  if (thread.watched.Has(fds)) {
    return;
  }
  thread.watched.Add(fds);
  const Status injected = InjectTraceFilter(thread.tracee, thread.watched);
  if (!injected && injected.error().code != ErrorCode::kGone) {
    observer_->OnUnobservable(injected.error().message);
  }
}

// Leaves the thread to a tracer within the job.
void CallTracer::HandOver(Thread& thread) {
  const Tracee tracee = thread.tracee;
  // Its siblings cannot add a common filter later.
  Watch(thread, WatchedFds::All());
  for (const HostPid tid :
       ThreadsOf(ProcessOf(tracee.pid())).value_or(std::vector<HostPid>())) {
    if (Thread* sibling = Find(tid)) {
      sibling->watched = WatchedFds::All();
    }
  }
  auto listener = InjectNotifyFilter(tracee);
  if (listener) {
    notified_.AddListener(*std::move(listener));
  } else if (listener.error().sys_errno != EBUSY) {  // else it has one already
    thread.has_own_filter = true;                    // prevents another attempt
    thread.wanted_until.reset();
    (void)tracee.Interrupt();
    return;
  }
  if (SignalShield* shield = SignalShield::Current()) {
    shield->OnBypassed();
  }
  if (tracee.Detach()) {
    threads_.erase(tracee.pid());
  }
}

}  // namespace ssi
