// AwayCalls: saves and resumes timed waits and partial writes that a stop or a
// migration interrupts.
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "process/kernel.h"
#include "remote/calls/away_calls.h"
#include "supervisor/waits/timeouts.h"

namespace ssi {

void AwayCalls::Sleep(const Notification& call) {
  auto finish = [this](std::int64_t result) {
    pending_ = parts_.sleeper.TakePending();
    Answer(result);
  };
  ++current_->answered_here;
  if (parts_.sleeper.Begin(call.number, call.args, finish)) {
    return;
  }
  // FUTEX_WAIT with a timeout, or a per-process clock: the kernel does the
  // waiting, and the remaining time is derived from the start time.
  auto left = waits::TimeLeft(call.number, call.args, parts_.thread_id);
  auto before = TakePending(call.args);
  began_.reset();
  time_is_up_ = false;
  limit_timer_.Stop();
  if (before && before->left >= Nanos(0)) {
    // The wait began on another node; this kernel would use the full timeout.
    left = before->left;
    limit_timer_.Start(*left, [this] {
      time_is_up_ = true;
      parts_.thread.RequestStop();
    });
  }
  if (left) {
    began_ = Began{
        PendingCall{static_cast<std::uint64_t>(call.number), call.args, *left},
        parts_.clock.Boot()};
  }
  parts_.thread.ContinueInKernel();
}

// The timeout has no effect if the thread has been woken meanwhile.
void AwayCalls::OnThreadStopped() {
  RestoreDeadline();
  InjectTranslated();
  if (!std::exchange(time_is_up_, false) || !began_) {
    return;
  }
  auto registers = parts_.thread.tracee().GetRegisters();
  const PendingCall& call = began_->call;
  // It is restart_syscall if a stop signal has interrupted the wait before.
  bool waits =
      registers && (registers->IsInCallWith(call.number, call.args) ||
                    registers->IsInCallWith(SYS_restart_syscall, call.args));
  if (waits && registers->result() == kRestartBlock) {
    registers->FinishCall(-ETIMEDOUT);
    (void)parts_.thread.tracee().SetRegisters(*registers);
  }
}

// Returns the last interrupted syscall if `args` match. Otherwise a handler
// ran, and the program got EINTR and issued a new syscall. The argument
// registers are preserved when the kernel substitutes restart_syscall.
std::optional<PendingCall> AwayCalls::TakePending(const CallArgs& args) {
  auto pending = std::exchange(pending_, std::nullopt);
  if (auto later = parts_.forwarder.TakePending()) {
    pending = later;
  }
  return pending && pending->args == args ? pending : std::nullopt;
}

void AwayCalls::Restart(const Notification& call) {
  auto pending = TakePending(call.args);
  auto finish = [this](std::int64_t result) {
    pending_ = parts_.forwarder.TakePending();
    if (!pending_) {
      pending_ = parts_.sleeper.TakePending();
    }
    Answer(result);
  };
  if (!pending) {
    parts_.thread.ContinueInKernel();  // the local kernel's own wait, if any
    return;
  }
  if (pending->left < Nanos(0)) {
    parts_.forwarder.ForwardRestart(*pending, finish);
    return;
  }
  const auto* row = supervisor::FindCall(static_cast<int>(pending->number));
  bool sleeps = pending->number == SYS_nanosleep ||
                pending->number == SYS_clock_nanosleep;
  bool away =
      row != nullptr && row->call_class != supervisor::CallClass::kComeHome;
  if (sleeps) {
    parts_.sleeper.GoOn(*pending, finish);
  } else if (!away || !parts_.forwarder.Forward(*row, pending->args, finish, {},
                                                {.left = pending->left})) {
    ResumeAtHome(*pending);
  }
}

void AwayCalls::ResumeAtHome(const PendingCall& pending) {
  pending_ = pending;
  Notification call;
  call.number = static_cast<int>(pending.number);
  ComeHome(call, "a wait that began at home");
}

std::optional<PendingCall> AwayCalls::PendingOf(const Registers& registers) {
  if (!registers.InCall() || registers.result() != kRestartBlock) {
    return std::nullopt;
  }
  if (auto pending = TakePending(registers.args())) {
    return pending;
  }
  if (began_ && began_->call.args == registers.args()) {
    PendingCall pending = began_->call;
    pending.left =
        std::max(Nanos(0), pending.left - (parts_.clock.Boot() - began_->at));
    return pending;
  }
  return std::nullopt;
}

std::optional<PendingCall> AwayCalls::PartialTransferOf(Registers& registers) {
  if (rest_ && FinishPartialTransfer(registers)) {
    return rest_;
  }
  const auto& cut = parts_.forwarder.cut();
  bool over = cut && registers.IsInCallWith(cut->number, cut->args) &&
              registers.result() == static_cast<std::int64_t>(cut->done);
  return over ? cut : std::nullopt;
}

// Completes a partial write with its short count, if it has not been reissued
// yet or the reissued syscall was interrupted.
bool AwayCalls::FinishPartialTransfer(Registers& registers) const {
  if (registers.args() != rest_->args) {
    return false;
  }
  auto done = static_cast<std::int64_t>(rest_->done);
  if (registers.InCall()) {
    bool torn = registers.call_number() == rest_->number &&
                IsRestart(registers.result());
    if (torn) {
      registers.SetInterrupted(rest_->number, done);
    }
    return torn;
  }
  bool before = registers.raw().rax == rest_->number;
  if (before) {
    registers.UndoRestart(done);
  }
  return before;
}

void AwayCalls::BeforeSignal() {
  RestoreDeadline();
  if (!rest_) {
    return;
  }
  const Tracee& tracee = parts_.thread.tracee();
  auto registers = tracee.GetRegisters();
  if (registers && FinishPartialTransfer(*registers)) {
    (void)tracee.SetRegisters(*registers);
    rest_.reset();
  }
}

}  // namespace ssi
