#include "deputy/calls/home_signals.h"

#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>

#include <spdlog/spdlog.h>

#include "process/kernel.h"
#include "process/signals/signal_order.h"
#include "process/time/cpu_timers.h"

namespace ssi {

namespace {

// Returns whether the current call has entered the kernel: false while it is
// queued or the agent has not reached the syscall instruction.
bool HasBegun(const SignalledStandIn& thread, RemoteAddr agent_code,
              const AgentJobs& agent, const CallServer& calls) {
  auto registers = thread.GetRegisters();
  return !registers || (calls.InAgent() &&
                        !agent.window().SkipCall(*registers, agent_code, 0));
}

// Asks the kernel for the disposition. Our copy may be ahead of what the agent
// has applied, and a handler must never run in a stand-in.
bool StopsByDefault(const SignalledStandIn& thread, int signal) {
  if (DefaultActionOf(signal) != DefaultAction::kStop || signal == SIGSTOP) {
    return signal == SIGSTOP;
  }
  auto queues = thread.Queues();
  return queues && (queues->caught & SignalBit(signal)) == 0;
}

}  // namespace

// Resumes the thread, with syscall stops if its call is to be interrupted.
void HomeSignals::GoOn(int signal) {
  // If the thread stops again just before the restart, the call would look as
  // if it had never begun.
  auto registers = InCall();
  if (registers && calls_.InAgent() && IsRestart(registers->result())) {
    calls_.NoteWaited(registers->result());
  }
  auto status =
      cancel_ ? thread_.StepToSyscall(signal) : thread_.Continue(signal);
  if (!status && status.error().code != ErrorCode::kGone) {
    spdlog::error("stand-in: {}", status.error().message);
  }
}

std::optional<Registers> HomeSignals::InCall() const {
  if (!agent_.Busy()) {
    return std::nullopt;
  }
  auto registers = thread_.GetRegisters();
  if (!registers || !registers->InCall() ||
      registers->ip() != agent_code_ + AgentInCallOffset()) {
    return std::nullopt;
  }
  return *registers;
}

void HomeSignals::OnStop(const Stop& stop) {
  switch (stop.kind) {
    case Stop::Kind::kSignal:
      OnSignal(stop.value);
      return;
    case Stop::Kind::kGroupStop:
      if (!std::exchange(group_stop_.stopped, true)) {
        hooks_.stopped(stop.value);
      }
      FinalizeEintr();
      if (holding_ != Holding::kNo && group_stop_.returns_home) {
        EndCall();  // a stopped process takes no input
        EnforceHold();
        GoOn();
        return;
      }
      (void)thread_.Listen();
      NotifyQuiet();
      return;
    case Stop::Kind::kInterrupted:
      OnInterrupted();
      return;
    case Stop::Kind::kSyscall:
      if (cancel_ && InCall() && calls_.InAgent()) {
        (void)thread_.Interrupt();
      }
      GoOn();
      return;
    default:
      GoOn();
      return;
  }
}

// Suppresses a fault caused by a remote access. The process returns home to
// take the fault there.
bool HomeSignals::SkipsFault(const siginfo_t& info) {
  const int signal = info.si_signo;
  if (info.si_code <= 0 || (signal != SIGSEGV && signal != SIGBUS &&
                            signal != SIGFPE && signal != SIGILL)) {
    return false;
  }
  const auto registers = thread_.GetRegisters();
  const auto skipped =
      registers ? calls_.OnFault(signal, *registers) : std::nullopt;
  if (skipped) {
    (void)thread_.SetRegisters(*skipped);
    (void)thread_.SetSignalMask(held() ? kAllSignals : signals_.mask);
    GoOn();
    TryToHold();
  }
  return skipped.has_value();
}

void HomeSignals::OnSignal(int signal) {
  auto info = thread_.GetSignalInfo();
  if (!info || SkipsFault(*info)) {
    return;  // no siginfo: the thread is dying
  }
  bool by_cpu_time =
      signal == SIGXCPU || signal == SIGPROF || signal == SIGVTALRM;
  if (by_cpu_time && info->si_code == SI_USER && info->si_pid == ::getpid()) {
    // Sent by cpu_limit.h or cpu_timer_watch.h on behalf of the kernel.
    *info = {};
    info->si_signo = signal;
    info->si_code = SI_KERNEL;
    (void)thread_.SetSignalInfo(*info);
  }
  if (keeping_ != Keeping::kNone) {
    keeping_ = Keeping::kSome;
    PutBack(signal);
    return;
  }
  if (holding_ == Holding::kInForce) {
    PutBack(signal);
    return;
  }
  bool of_thread = origins_.Taken({pid_, thread_.tid()}, *info);
  RemoveMark(*info);
  if (signals_.process.Ignored(signal)) {
    Drop();
    return;
  }
  if (StopsByDefault(thread_, signal)) {
    // Deliver it here. The resulting group-stop stops the remote; an orphaned
    // process group gets none.
    FinalizeEintr();
    GoOn(signal);
    TryToHold();
    return;
  }
  Offer(*info, of_thread);
}

// Requeues a signal that must not be offered now, such as one let in by a
// call's temporary mask during Hold(). The call is interrupted, and restarted
// once the process is home.
void HomeSignals::PutBack(int signal) {
  if (signal == SIGSTOP) {
    stop_later_ = true;  // the agent is needed until the return
    GoOn();
    return;
  }
  UndoEintr();  // this signal caused the EINTR
  EndCall();
  Requeue(signal, kAllSignals | SignalBit(signal));
}

void HomeSignals::Requeue(int signal, std::uint64_t mask) {
  auto queues = thread_.Queues();
  if (signal >= kFirstRealTime && queues && queues->IsPending(signal)) {
    auto status = thread_.RequeueInFront(signal);
    if (!status && status.error().code != ErrorCode::kGone) {
      spdlog::error("stand-in: signal {}: {}", signal, status.error().message);
    }
    signal = 0;
  }
  (void)thread_.SetSignalMask(mask);
  GoOn(signal);
}

void HomeSignals::Hold(std::function<void()> then) {
  when_held_ = std::move(then);
  holding_ = Holding::kWanted;
  if (!offered_) {
    TryToHold();
  }
}

void HomeSignals::TryToHold() {
  if ((holding_ == Holding::kWanted || when_quiet_) && !offered_) {
    (void)thread_.Interrupt();
  }
}

void HomeSignals::NotifyQuiet() {
  if (auto then = std::exchange(when_quiet_, nullptr)) {
    then();
  }
}

void HomeSignals::OfferAgain() {
  if (std::exchange(keeping_, Keeping::kNone) != Keeping::kSome) {
    return;
  }
  if (std::exchange(stop_later_, false)) {
    thread_.StopAgain();
  }
  (void)thread_.Interrupt();  // the stop restores the mask
}

void HomeSignals::Release() {
  holding_ = Holding::kNo;
  when_held_ = nullptr;
  calls_.Release();
  if (std::exchange(stop_later_, false)) {
    thread_.StopAgain();
  }
  (void)thread_.Interrupt();  // the stop restores the mask
}

// Restarts a call that failed with EINTR merely because of a stop (epoll_wait,
// semtimedop and others; see signal(7)).
void HomeSignals::UndoEintr() {
  auto registers = InCall();
  if (registers && registers->result() == -EINTR) {
    registers->SetInterrupted(registers->call_number(), kRestartNoHand);
    (void)thread_.SetRegisters(*registers);
  }
}

// Makes such an EINTR final: a stop signal causes it natively too.
void HomeSignals::FinalizeEintr() {
  auto registers = InCall();
  if (registers && registers->result() == -EINTR) {
    registers->FinishCall(-EINTR);
    (void)thread_.SetRegisters(*registers);
  }
}

void HomeSignals::AdjustTimeout() {
  auto registers = InCall();
  if (registers && calls_.AdjustTimeout(*registers)) {
    (void)thread_.SetRegisters(*registers);
  }
}

// Discards a signal that would be ignored natively.
void HomeSignals::Drop() {
  UndoEintr();
  AdjustTimeout();
  GoOn();
  hooks_.taken();
}

void HomeSignals::Offer(const siginfo_t& info, bool of_thread) {
  wire::SignalOffer offer;
  offered_ = Offered{next_offer_++, info, false, of_thread, signals_.mask};
  offer.set_offer(offered_->id);
  offer.set_thread(Raw(thread_.tid()));
  offer.set_info(&info, sizeof info);
  offer.set_of_thread(of_thread);
  if (auto mask = calls_.TemporaryMask(); mask && InCall()) {
    offered_->temporary = true;
    offered_->under = *mask;
    offer.set_temporary(true);
    offer.set_temporary_mask(*mask);
  }
  hooks_.offer(offer);
}

void HomeSignals::OnAnswer(const wire::SignalAnswer& answer) {
  if (!offered_ || answer.offer() != offered_->id) {
    return;
  }
  Offered offered = *std::exchange(offered_, std::nullopt);
  if (!answer.accepted()) {
    // The remote thread blocks it: block it here too, and requeue it.
    int signal = offered.info.si_signo;
    signals_.mask = (answer.mask() | SignalBit(signal)) & ~kNeverBlocked;
    if (offered.of_thread) {
      origins_.Note({pid_, thread_.tid()}, offered.info);
    }
    Requeue(signal, signals_.mask);
    if (cancel_) {
      (void)thread_.Interrupt();
    }
    hooks_.taken();
    return;
  }
  // A fatal signal may as well have preceded the call. If started now, a
  // terminal read in the background would stop the process.
  const bool ends = !signals_.process.HasHandler(offered.info.si_signo);
  if (!ends && calls_.Busy() &&
      !HasBegun(thread_, agent_code_, agent_, calls_)) {
    // The program issued the call before the signal arrived. Start it with an
    // interrupt pending, so that it returns what is available or is
    // interrupted.
    cancel_ = 0;
  } else {
    EndCall();
  }
  EnterHandler(offered);
  GoOn();
  hooks_.taken();
}

void HomeSignals::GiveUpOffer() {
  if (std::exchange(offered_, std::nullopt)) {
    GoOn();
  }
}

// Applies the handler's mask at once, before the remote reports it, so that
// blocked signals stay queued at home, where sigpending(2) sees them.
void HomeSignals::EnterHandler(const Offered& offered) {
  int signal = offered.info.si_signo;
  if (!signals_.process.HasHandler(signal)) {
    return;
  }
  // Use a copy: the remote reports the effect of SA_RESETHAND in due order.
  SignalState entered = signals_.process;
  signals_.mask = entered.EnterHandler(
      signal, offered.temporary ? offered.under : signals_.mask);
  if (holding_ != Holding::kInForce) {
    (void)thread_.SetSignalMask(signals_.mask);
  }
}

void HomeSignals::EndCall() {
  cancel_.reset();
  auto registers = InCall();
  // The agent's other syscalls are ssi's own; the kernel restarts them.
  if (!registers || !calls_.InAgent()) {
    EndCallNotBegun();
    return;
  }
  // Do this even if the call has a result, including EINTR, so that the next
  // signal is not attributed to it.
  registers->FinishCall(registers->result());
  (void)thread_.SetRegisters(*registers);
}

// Resuming the thread and interrupting it again would not work: an interrupt
// that arrives before it gets a CPU stops it at the same point, indefinitely on
// a busy machine.
void HomeSignals::EndCallNotBegun() {
  if (!calls_.Busy()) {
    return;
  }
  if (!calls_.InAgent()) {
    calls_.CancelQueued();
    return;
  }
  auto registers = thread_.GetRegisters();
  if (!registers) {
    return;  // it is dying
  }
  auto skipped = agent_.window().SkipCall(*registers, agent_code_,
                                          calls_.ResultIfNotBegun());
  if (skipped) {
    (void)thread_.SetRegisters(*skipped);
  }
}

void HomeSignals::OnCancel(std::uint64_t id) {
  if (calls_.AnswerHeld(id) || !calls_.HasCall(id)) {
    return;  // its reply is on the way
  }
  cancel_ = id;
  if (!offered_) {
    (void)thread_.Interrupt();
  }
}

void HomeSignals::EnforceHold() {
  if (std::exchange(holding_, Holding::kInForce) == Holding::kInForce) {
    return;
  }
  calls_.Hold();
  (void)thread_.SetSignalMask(kAllSignals);
  if (auto then = std::exchange(when_held_, nullptr)) {
    then();
  }
}

void HomeSignals::OnInterrupted() {
  if (std::exchange(group_stop_.stopped, false)) {
    hooks_.continued();
  }
  auto queues = thread_.Queues();
  bool deliverable = queues && queues->AnyDeliverable();
  if (!deliverable) {
    UndoEintr();  // caused by PTRACE_INTERRUPT alone
  }
  if (holding_ == Holding::kWanted) {
    if (calls_.SettingMask() || deliverable) {
      // Signals that a mask change or a call unblocks together must be
      // delivered together. Let the next one arrive, or the mask be set, before
      // holding.
      GoOn();
      return;
    }
    EnforceHold();
  } else if (holding_ == Holding::kNo) {
    if (calls_.TemporaryMask()) {
      // Signals that only the temporary mask unblocks wait for the restart of
      // the call: SIGCONT interrupts a traced thread before it is delivered.
      UndoEintr();
    }
    (void)thread_.SetSignalMask(signals_.mask);
    if (!queues || (queues->pending & ~signals_.mask) == 0) {
      NotifyQuiet();
    }
  }
  if (cancel_ && calls_.Busy()) {
    EndCall();
  } else {
    AdjustTimeout();
  }
  cancel_.reset();
  GoOn();
}

}  // namespace ssi
