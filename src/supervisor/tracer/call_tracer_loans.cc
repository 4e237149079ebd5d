// CallTracer: lending threads to other users of Tracee, and to CRIU.
#include <thread>

#include "process/procfs/threads.h"
#include "supervisor/tracer/call_tracer.h"
#include "supervisor/tracer/signal_shield.h"

namespace ssi {

std::optional<Status> CallTracer::Request(int request, HostPid thread,
                                          std::uint64_t data) {
  const DirectAccess direct;
  Thread* its = Find(thread);
  if (request == PTRACE_SEIZE && its == nullptr && TracesWholeJob()) {
    // Either it has yet to report its first stop, or it is not traced.
    if (Status seized = Seize(thread);
        !seized && (HasExited(thread) || !IsTracedByThisThread(thread))) {
      return seized;
    }
    its = &Add(thread);
  }
  if (its == nullptr) {
    return std::nullopt;
  }
  if (request == PTRACE_SEIZE && !its->loan) {
    its->loan = Loan{ProcessOf(thread), data};
    its->intent = TraceIntent::kFollow;
    ForgetDeadline(*its);
    if (its->state == State::kHeld) {
      its->state = State::kRunning;
      SSI_TRY(its->tracee.Interrupt());
      return its->tracee.Continue();  // into a stop that the borrower sees
    }
    if (its->state != State::kListening) {
      return Status();
    }
    its->state = State::kRunning;
    return its->tracee.Interrupt();  // reports the group-stop again
  }
  if (!its->loan ||
      (its->state == State::kDeferred && request != PTRACE_INTERRUPT)) {
    return FailErrno(ESRCH, "ptrace of {}", Raw(thread));
  }
  switch (request) {
    case PTRACE_DETACH:
      return EndLoan(*its, static_cast<int>(data));
    case PTRACE_SETOPTIONS:
      its->loan->options = data;
      return UpdateOptions(*its);
    case PTRACE_INTERRUPT:
      its->loan->is_interrupted = true;
      return std::nullopt;
    case PTRACE_CONT:
    case PTRACE_SYSCALL:
    case PTRACE_SINGLESTEP:
      its->loan->resumed_by = request;
      if (SignalShield* shield = SignalShield::Current();
          shield != nullptr && data == SIGTERM) {
        shield->OnBypassed();
      }
      return std::nullopt;
    default:
      return std::nullopt;
  }
}

Status CallTracer::EndLoan(Thread& thread, int signal) {
  const Tracee tracee = thread.tracee;
  SSI_ASSIGN(const siginfo_t stop,
             tracee.GetSignalInfo());  // fails unless stopped
  if (stop.si_code == (SIGTRAP | PTRACE_EVENT_EXIT << 8)) {
    SSI_TRY(tracee.Detach());
    threads_.erase(tracee.pid());
    return {};
  }
  if (SignalShield* shield = SignalShield::Current();
      shield != nullptr && shield->Suppresses(tracee, signal)) {
    signal = 0;
  }
  thread.loan.reset();
  (void)UpdateOptions(thread);
  // Like a detach, this makes it rejoin a group-stop or restart its call.
  (void)tracee.Interrupt();
  Resume(thread, signal);
  return {};
}

Status CallTracer::UpdateOptions(Thread& thread) const {
  if (!TracesWholeJob()) {
    return {};  // see Surrender()
  }
  const unsigned long options =
      thread.loan ? thread.loan->options | kNeededOptions : kOptions;
  if (thread.options != options) {
    SSI_TRY(thread.tracee.SetOptions(options));
    thread.options = options;
  }
  return {};
}

bool CallTracer::BeginWait(HostPid thread) {
  if (const Thread* its = Find(thread);
      its != nullptr && its->state == State::kDeferred) {
    Poll();
  } else {
    const DirectAccess direct;
    notified_.Poll();
  }
  return !Holds(thread);
}

bool CallTracer::Intercept(HostPid thread, const Stop& stop) {
  const DirectAccess direct;
  if (Find(thread) == nullptr &&
      (stop.kind != Stop::Kind::kExec || !TracesWholeJob())) {
    return false;
  }
  if (Serve(thread, stop)) {
    PollPending();
    return true;
  }
  if (Thread* its = Find(thread); its != nullptr && its->loan) {
    its->loan->is_interrupted = false;
    Surrender(*its);
  }
  return false;
}

bool CallTracer::IsForBorrower(const Thread& thread, const Stop& stop) {
  if (!thread.loan) {
    return false;
  }
  if (stop.kind == Stop::Kind::kSyscall) {
    return thread.loan->resumed_by == PTRACE_SYSCALL;
  }
  // An event's option is the bit with its number.
  const int event = stop.raw >> 16;
  return event == 0 || event == PTRACE_EVENT_STOP ||
         (thread.loan->options >> event & 1) != 0;
}

// Whether a new thread or process may be the child of a lent thread.
bool CallTracer::MayBeLent(HostPid child) const {
  constexpr unsigned long kChildren =
      PTRACE_O_TRACEFORK | PTRACE_O_TRACEVFORK | PTRACE_O_TRACECLONE;
  const auto lends = [](const auto& entry) {
    return entry.second.loan && (entry.second.loan->options & kChildren) != 0;
  };
  if (std::ranges::none_of(threads_, lends)) {
    return false;
  }
  return std::ranges::any_of(
      ThreadsOf(CreatorOf(child)).value_or(std::vector<HostPid>()),
      [&](HostPid tid) {
        const auto found = threads_.find(tid);
        return found != threads_.end() && lends(*found);
      });
}

bool CallTracer::Holds(HostPid thread) const {
  const auto found = threads_.find(thread);
  return found != threads_.end() && !found->second.loan;
}

std::uint64_t CallTracer::AddedSleeps(HostPid thread) const {
  const auto found = threads_.find(thread);
  return found == threads_.end() ? 0 : found->second.added_sleeps;
}

bool CallTracer::HasOwnFilter(HostPid thread) const {
  if (!TracesWholeJob()) {
    return true;  // any filter is the program's
  }
  const auto found = threads_.find(thread);
  return found == threads_.end() ? untraced_have_filters_
                                 : found->second.has_own_filter;
}

// After a failure, CRIU cannot detach from a thread that is running. It replies
// first, and releases that thread only when it exits.
Status CallTracer::RetakeAll(HostPid process) {
  const Nanos end = SystemClock().Monotonic() + std::chrono::seconds(30);
  for (const HostPid tid :
       ThreadsOf(process).value_or(std::vector<HostPid>())) {
    while (Find(tid) != nullptr && !Seize(tid) && !HasExited(tid) &&
           !IsTracedByThisThread(tid)) {
      if (SystemClock().Monotonic() > end) {
        return Fail(ErrorCode::kRetry, "another program traces process {}",
                    Raw(process));
      }
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
  }
  return {};
}

Status CallTracer::WithoutTracing(std::span<const HostPid> processes,
                                  const std::function<Status()>& action) {
  Poll();
  const DirectAccess direct;
  const auto detach_all = [&]() -> Status {
    for (const HostPid process : processes) {
      for (const HostPid tid :
           ThreadsOf(process).value_or(std::vector<HostPid>())) {
        if (Thread* thread = Find(tid)) {
          SSI_TRY(LeaveListening(*thread));
          SSI_TRY(thread->tracee.Detach());
        }
      }
    }
    return {};
  };
  Status status = detach_all();
  status = status ? action() : status;
  for (const HostPid process : processes) {
    const Status retaken = RetakeAll(process);
    if (Status seized = retaken ? SeizeAll(process) : retaken; !seized) {
      observer_->OnUnobservable(seized.error().message);
      status = std::move(seized);
    }
  }
  continued_since_dump_ = false;
  return status;
}

}  // namespace ssi
