#include "remote/guest/guest_thread.h"

#include <sys/syscall.h>

#include <utility>

#include <spdlog/spdlog.h>

#include "base/check.h"
#include "process/kernel.h"
#include "process/signals/signal_queues.h"

namespace ssi {

namespace {

// A tag in the upper half of an fd argument, which the kernel ignores.
constexpr std::uint64_t kMark = std::uint64_t{1} << 32;

// Logs errors other than the thread's death, which is reported elsewhere.
void Expect(const Status& status, const char* what) {
  if (!status && status.error().code != ErrorCode::kGone) {
    spdlog::error("guest: {}: {}", what, status.error().message);
  }
}

}  // namespace

void GuestThread::RequestStop() {
  if (place_ != Place::kStopped && !interrupt_requested_) {
    interrupt_requested_ = true;
    Expect(tracee_.Interrupt(), "interrupt");
  }
}

void GuestThread::BeforeSignal(int signal) {
  if (wait_ != Wait::kTorn || place_ != Place::kNotified || torn_stop_) {
    return;
  }
  auto queues = ReadSignalQueues(tracee_.pid());
  if (queues && (queues->blocked & SignalBit(signal)) == 0) {
    RequestStop();
  }
}

void GuestThread::AddHold(Hold hold) {
  holds_ |= hold;
  RequestStop();
}

void GuestThread::DropHold(Hold hold) {
  std::uint32_t before = holds_;
  holds_ &= ~static_cast<std::uint32_t>(hold);
  // A thread in a seccomp stop is still waiting for home's reply.
  if (before != 0 && holds_ == 0 && place_ == Place::kStopped &&
      !before_call_) {
    GoOn();
  }
}

void GuestThread::OnNotified(const Notification& notification) {
  place_ = Place::kNotified;
  notification_ = notification;
  if (marked_) {
    notification_.args[0] &= ~kMark;
  }
  if (interrupted_ && (interrupted_->args != notification.args ||
                       interrupted_->number !=
                           static_cast<std::uint64_t>(notification.number))) {
    interrupted_.reset();
  }
}

bool GuestThread::OnStopped() {
  place_ = Place::kStopped;
  // "Any trap clears pending STOP trap" (kernel/signal.c, ptrace_stop).
  interrupt_requested_ = false;
  ClearMark();
  return interrupted_ && StaysInterrupted();
}

void GuestThread::NotifyInstead() {
  auto registers = tracee_.GetRegisters();
  if (!registers) {
    return;  // the thread is dying
  }
  CallArgs args = registers->args();
  args[0] |= kMark;
  registers->SetArgs(args);
  Expect(tracee_.SetRegisters(*registers), "mark a call");
  LeaveStop();
  marked_ = true;
}

// Called only when answering: an earlier interrupt could tear the wait, and the
// syscall would never start.
void GuestThread::StopIfMarked() {
  if (marked_) {
    RequestStop();
  }
}

// The program must see its registers unchanged.
void GuestThread::ClearMark() {
  auto registers = std::exchange(marked_, false)
                       ? tracee_.GetRegisters()
                       : Result<Registers>(Fail(ErrorCode::kGone, ""));
  if (registers) {
    CallArgs args = registers->args();
    args[0] &= ~kMark;
    registers->SetArgs(args);
    Expect(tracee_.SetRegisters(*registers), "unmark a call");
  }
}

GuestThread::Interrupted GuestThread::InterruptedIn(std::uint64_t nr,
                                                    const CallArgs& args,
                                                    std::int64_t code) {
  return {code == kRestartBlock ? SYS_restart_syscall : nr, args, {}, code};
}

// Returns whether the thread is still in the interrupted syscall, or is
// reissuing it and has not blocked yet. If so, restores the original restart
// code.
bool GuestThread::StaysInterrupted() {
  auto registers = tracee_.GetRegisters();
  if (!registers || registers->args() != interrupted_->args) {
    return false;
  }
  const std::int64_t code = interrupted_->code;
  if (registers->AboutToRestart(interrupted_->number, interrupted_->after)) {
    registers->UndoRestart(code);
    return tracee_.SetRegisters(*registers).has_value();
  }
  if (!registers->InCall()) {
    return false;
  }
  if (registers->result() == kRestartSys && code != kRestartSys &&
      registers->call_number() == interrupted_->number) {
    registers->SetInterrupted(interrupted_->number, code);
    return tracee_.SetRegisters(*registers).has_value();
  }
  return registers->result() == code;
}

bool GuestThread::StaysTorn(const Stop& stop) {
  if (later_) {
    PutResult(*std::exchange(later_, std::nullopt));
    return false;
  }
  if (wait_ != Wait::kTorn || place_ != Place::kNotified) {
    return false;
  }
  torn_stop_ = stop;
  return true;
}

// Sets the result as if the notification had been answered. The thread stays in
// the syscall, so that a migration can recognize a partial transfer.
void GuestThread::PutResult(std::int64_t result) {
  auto registers = tracee_.GetRegisters();
  if (!registers) {
    return;  // the thread is dying
  }
  registers->SetInterrupted(static_cast<std::uint64_t>(notification_.number),
                            result);
  Expect(tracee_.SetRegisters(*registers), "result of a call");
}

void GuestThread::Answer(std::int64_t result) {
  SSI_CHECK(place_ == Place::kNotified, "no notification to answer");
  if (result == kRestartNoIntr && interrupted_) {
    result = interrupted_->code;
  } else if (result == kRestartNoIntr && notification_.number == SYS_pause) {
    // A migration kept this pause(2) from starting at home, but it would have
    // blocked. A handler that runs now must end it, or the program would wait
    // for another signal.
    result = kRestartNoHand;
  }
  interrupted_.reset();
  StopIfMarked();
  if (IsRestart(result)) {
    // With neither interrupt nor signal pending the code would reach the
    // program as an errno.
    RequestStop();
    interrupted_ =
        InterruptedIn(static_cast<std::uint64_t>(notification_.number),
                      notification_.args, result);
  }
  place_ = Place::kRunning;
  if (!Torn()) {
    Expect(notifications_.Answer(notification_.id, result), "answer");
  } else if (!torn_stop_) {
    later_ = result;
  } else {
    // Force one more stop, which precedes any signal delivery (get_signal,
    // kernel/signal.c).
    int signal =
        torn_stop_->kind == Stop::Kind::kSignal ? torn_stop_->value : 0;
    torn_stop_.reset();
    PutResult(result);
    interrupt_requested_ = true;
    Expect(tracee_.Interrupt(), "interrupt");
    Expect(tracee_.Continue(signal), "continue");
  }
}

void GuestThread::ContinueInKernel() {
  SSI_CHECK(place_ == Place::kNotified, "no notification to answer");
  StopIfMarked();
  if (Torn()) {
    Answer(kRestartNoIntr);
    return;
  }
  place_ = Place::kRunning;
  interrupted_.reset();
  Expect(notifications_.Continue(notification_.id), "continue a call");
}

Status GuestThread::AddFd(int fd, int at) {
  if (Torn()) {
    return Fail(ErrorCode::kGone, "its wait was interrupted");
  }
  return notifications_.AddFd(notification_.id, fd, at);
}

void GuestThread::GoOn(int signal) {
  if (holds_ == 0) {
    LeaveStop(signal);
  }
}

void GuestThread::LeaveStop(int signal) {
  SSI_CHECK(place_ == Place::kStopped, "it is not stopped");
  before_call_ = false;
  place_ = Place::kRunning;
  interrupted_.reset();
  auto registers = tracee_.GetRegisters();
  if (registers && registers->InCall() && IsRestart(registers->result())) {
    interrupted_ = InterruptedIn(registers->call_number(), registers->args(),
                                 registers->result());
    interrupted_->after = registers->ip();
  }
  if (holds_ != 0) {
    RequestStop();  // takes effect right after this stop
  }
  Expect(tracee_.Continue(signal), "continue");
}

void GuestThread::RunToSignal() {
  before_call_ = false;
  place_ = Place::kRunning;
  Expect(tracee_.Continue(), "continue");
}

void GuestThread::StepInto(int signal) {
  place_ = Place::kRunning;
  interrupted_.reset();
  Expect(tracee_.SingleStep(signal), "single step");
}

}  // namespace ssi
