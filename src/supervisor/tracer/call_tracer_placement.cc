// CallTracer: following, holding and detaching processes for exec-time
// placement.
#include <signal.h>
#include <sys/syscall.h>

#include <utility>

#include "process/procfs/threads.h"
#include "supervisor/tracer/call_tracer.h"
#include "supervisor/waits/traced_run.h"

namespace ssi {

void CallTracer::SetIntent(HostPid process, TraceIntent intent) {
  const DirectAccess direct;
  if (!TracesWholeJob() && intent != TraceIntent::kDetach &&
      Find(process) == nullptr) {
    FollowAll(process);
  }
  for (const HostPid tid : ThreadsOf(process).value_or(std::vector{process})) {
    if (Thread* thread = Find(tid)) {
      ChangeIntent(*thread, intent);
    }
  }
}

void CallTracer::ReleaseAll() {
  const DirectAccess direct;
  for (auto at = threads_.begin(); at != threads_.end();) {
    ChangeIntent((at++)->second, TraceIntent::kDetach);
  }
}

// A thread that is missed stays untraced, and so do its children.
void CallTracer::FollowAll(HostPid process) {
  for (const HostPid tid :
       ThreadsOf(process).value_or(std::vector<HostPid>())) {
    if (Tracee(tid).Seize(kSelectiveOptions)) {
      AddFollowed(tid, process);
    } else if (tid == process) {
      return;
    }
  }
}

CallTracer::Thread& CallTracer::AddFollowed(HostPid tid, HostPid process) {
  Thread& thread = Add(tid);
  thread.process = process;
  return thread;
}

TraceIntent CallTracer::Possible(TraceIntent intent) const {
  return intent == TraceIntent::kDetach && TracesWholeJob()
             ? TraceIntent::kFollow
             : intent;
}

void CallTracer::ChangeIntent(Thread& thread, TraceIntent intent) {
  intent = Possible(intent);
  if (thread.loan || std::exchange(thread.intent, intent) == intent) {
    return;
  }
  if (thread.state == State::kHeld) {
    thread.state = State::kRunning;
    // If it was killed meanwhile, its exit stop must not be skipped.
    if (!thread.tracee.PeekNow().value_or(std::nullopt) &&
        !ApplyIntent(thread, {Stop::Kind::kInterrupted})) {
      Resume(thread);
    }
  } else if (intent != TraceIntent::kFollow) {
    ForgetDeadline(thread);
    (void)thread.tracee.Interrupt();
  }
}

// Other stops are in the middle of a call or of a signal's delivery. Resume()
// interrupts those again.
bool CallTracer::ApplyIntent(Thread& thread, const Stop& stop) {
  const Tracee tracee = thread.tracee;
  const bool is_clean =
      stop.kind == Stop::Kind::kInterrupted || stop.kind == Stop::Kind::kExec;
  if (thread.intent != TraceIntent::kFollow) {
    ForgetDeadline(thread);
  }
  if (thread.intent == TraceIntent::kHold && is_clean) {
    thread.state = State::kHeld;
    (void)tracee.WaitFor(Nanos(0));  // or the stop would be reported again
    if (process_observer_ != nullptr) {
      process_observer_->OnHeld(tracee.pid());
    }
    return true;
  }
  if (thread.intent == TraceIntent::kDetach &&
      (is_clean || stop.kind == Stop::Kind::kGroupStop) && tracee.Detach()) {
    threads_.erase(tracee.pid());
    return true;
  }
  return false;
}

bool CallTracer::IsHeld(HostPid process) {
  const Thread* thread = Find(process);
  return thread != nullptr && thread->state == State::kHeld &&
         !thread->tracee.PeekNow().value_or(Stop());
}

void CallTracer::LendHeld(HostPid process, unsigned long options) {
  const DirectAccess direct;
  Thread& thread = threads_.at(process);
  thread.state = State::kRunning;
  thread.intent = TraceIntent::kFollow;
  thread.loan = Loan{process, options};
  (void)UpdateOptions(thread);
  Surrender(thread);
}

// Without a filter a lent thread needs nothing more from us. Its options can be
// changed only in a stop.
void CallTracer::Surrender(const Thread& thread) {
  const Tracee tracee = thread.tracee;
  if (!TracesWholeJob()) {
    (void)tracee.SetOptions(thread.loan->options);
    threads_.erase(tracee.pid());
  }
}

// Stand-ins are traced by this thread too, so waiting for any child would
// mostly find theirs.
void CallTracer::PollFollowed() {
  PollAllThreads();
  PollPending();
}

// A thread that calls execve takes over the tid of the leader, which was
// detached in its exit stop.
void CallTracer::FollowRenamed(HostPid former) {
  const Thread* thread = Find(former);
  if (TracesWholeJob() || thread == nullptr ||
      Find(thread->process) != nullptr || thread->loan ||
      !IsTracedByThisThread(thread->process)) {
    return;
  }
  const HostPid leader = thread->process;
  AddFollowed(leader, leader).intent = thread->intent;
  // If it is CMD, the wait for its job control may have consumed the stop.
  if (const auto info = Tracee(leader).GetSignalInfo();
      info && info->si_code == (SIGTRAP | PTRACE_EVENT_EXEC << 8)) {
    Serve(leader, {Stop::Kind::kExec});
  } else {
    PollThread(leader);
  }
}

void CallTracer::ReportChild(const Thread& parent, Thread& child,
                             const Stop& stop) {
  if (TracesWholeJob() && (process_observer_ == nullptr || parent.loan)) {
    return;
  }
  const HostPid tid = child.tracee.pid();
  const bool is_process = stop.kind != Stop::Kind::kClone || IsProcess(tid);
  child.process = is_process ? tid : parent.process;
  TraceIntent intent = parent.intent;
  if (is_process && process_observer_ != nullptr) {
    intent = process_observer_->OnFork(
        TracesWholeJob() ? ProcessOf(parent.tracee.pid()) : parent.process, tid,
        stop.kind != Stop::Kind::kFork);
  } else if (process_observer_ == nullptr) {
    intent = TraceIntent::kDetach;
  }
  if (TracesWholeJob()) {
    ChangeIntent(child, intent);  // it may be running already
  } else {
    child.intent = intent;
    PollThread(tid);  // its first stop may have been passed over
  }
}

bool CallTracer::ReportExec(Thread& thread) {
  const Tracee tracee = thread.tracee;
  if (!TracesWholeJob() && LetGainPrivilege(tracee)) {
    threads_.erase(tracee.pid());
    return true;
  }
  if (process_observer_ != nullptr) {
    thread.intent = Possible(process_observer_->OnExec(tracee.pid()));
  }
  return false;
}

void CallTracer::ReportExit(const Thread& thread) {
  if (process_observer_ != nullptr) {
    process_observer_->OnExit(thread.tracee.pid());
  }
  // The observer has forgotten the process, whose other threads may live on.
  if (const HostPid leader = thread.tracee.pid();
      thread.intent == TraceIntent::kHold && IsProcess(leader)) {
    for (const HostPid tid :
         ThreadsOf(leader).value_or(std::vector<HostPid>())) {
      if (Thread* other = Find(tid); other != nullptr && tid != leader) {
        ChangeIntent(*other, TraceIntent::kDetach);
      }
    }
  }
  if (TracesWholeJob()) {
    return;
  }
  // A thread that is killed in a fork reports no child, though that is traced.
  const Registers registers =
      thread.tracee.GetRegisters().value_or(Registers());
  const std::uint64_t nr = registers.call_number();
  const HostPid child{static_cast<pid_t>(registers.result())};
  if ((nr == SYS_clone || nr == SYS_clone3 || nr == SYS_fork ||
       nr == SYS_vfork) &&
      Raw(child) > 0 && child != thread.last_child &&
      IsTracedByThisThread(child)) {
    AddFollowed(child, ProcessOf(child)).intent = TraceIntent::kDetach;
    PollThread(child);
  }
}

}  // namespace ssi
