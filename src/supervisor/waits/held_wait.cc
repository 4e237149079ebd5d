#include "supervisor/waits/held_wait.h"

#include <sys/syscall.h>

#include <cerrno>

#include "process/signals/signal_queues.h"
#include "supervisor/waits/interrupted_calls.h"
#include "supervisor/waits/timeouts.h"
#include "supervisor/waits/traced_run.h"

namespace ssi {

namespace {

// Returns the syscall's result on timeout: EAGAIN for sigtimedwait(2), semop(2)
// and socket(7); the others return an event count.
std::int64_t ResultOfTimeout(std::uint64_t nr) {
  bool counts = waits::TimeoutOf(static_cast<int>(nr)) != nullptr &&
                nr != SYS_rt_sigtimedwait && nr != SYS_semtimedop;
  return counts ? 0 : -EAGAIN;
}

}  // namespace

Status HeldWait::Begin(const Tracee& tracee) {
  in_call_ = false;
  return tracee.StepToSyscall();
}

void HeldWait::Interrupt(const Tracee& tracee) {
  interrupted_ = true;
  (void)tracee.Interrupt();
}

void HeldWait::LetGo(const Tracee& tracee) {
  leaves_ = true;
  (void)tracee.Interrupt();
}

std::optional<int> HeldWait::OnStop(const Tracee& tracee, const Stop& stop,
                                    Nanos now) {
  switch (stop.kind) {
    case Stop::Kind::kSyscall:
      return in_call_ ? OnResult(tracee, now) : OnEntry(tracee, now);
    case Stop::Kind::kSignal:
      if (!Ignores(tracee.pid(), stop.value)) {
        return stop.value;
      }
      (void)RestartIfInterrupted(tracee);
      ResumeToSyscall(tracee, stop.value);
      return std::nullopt;
    case Stop::Kind::kInterrupted:
      (void)RestartIfInterrupted(tracee);
      if (leaves_) {
        return 0;
      }
      ResumeToSyscall(tracee);
      return std::nullopt;
    case Stop::Kind::kGroupStop:
      // As natively, the syscall fails with EINTR after SIGCONT.
      if (auto registers = tracee.GetRegisters();
          registers && registers->InCall() &&
          registers->result() == kRestartNoHand) {
        registers->SetInterrupted(registers->call_number(), -EINTR);
        (void)tracee.SetRegisters(*registers);
      }
      return 0;
    default:
      return 0;
  }
}

std::optional<int> HeldWait::OnEntry(const Tracee& tracee, Nanos now) {
  auto registers = tracee.GetRegisters();
  if (!registers ||
      !registers->IsInCallWith(left_.call.number, left_.call.args)) {
    return 0;  // a signal handler ran first
  }
  in_call_ = true;
  if (left_.end <= now) {
    Interrupt(tracee);  // it still gets events that are ready
  }
  ResumeToSyscall(tracee);
  return std::nullopt;
}

std::optional<int> HeldWait::OnResult(const Tracee& tracee, Nanos now) {
  in_call_ = false;
  auto registers = tracee.GetRegisters();
  auto queues = ReadSignalQueues(tracee.pid());
  if (!registers || !queues ||
      !WasInterruptedByStop(tracee.pid(), *registers) || queues->AnyNative()) {
    return 0;
  }
  if (left_.end > now) {
    // Woken by a signal that is ignored or that another thread took. Interrupt,
    // because the kernel acts on a restart code only when it checks for
    // signals.
    (void)tracee.Interrupt();
    ResumeToSyscall(tracee);
    return std::nullopt;
  }
  registers->FinishCall(ResultOfTimeout(left_.call.number));
  (void)tracee.SetRegisters(*registers);
  return 0;
}

}  // namespace ssi
