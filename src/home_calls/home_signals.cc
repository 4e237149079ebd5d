#include "home_calls/home_signals.h"

#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>

#include <spdlog/spdlog.h>

#include "process/time/cpu_timers.h"
#include "process/kernel.h"
#include "process/signals/signal_order.h"

namespace ssi {

namespace {

// The call in hand: not where it still waits for the agent, or the agent is on
// its way to it.
bool HasBegun(const SignalledStandIn& thread, RemoteAddr agent_code,
              const AgentJobs& agent, const CallServer& calls) {
  auto registers = thread.GetRegisters();
  return !registers || (calls.InAgent() &&
                        !agent.window().SkipCall(*registers, agent_code, 0));
}

// As the kernel here has it now: what the remote tells of a handler is known
// before the agent has set it, and none may ever run in a stand-in.
bool StopsByDefault(const SignalledStandIn& thread, int signal) {
  if (DefaultActionOf(signal) != DefaultAction::kStop || signal == SIGSTOP) {
    return signal == SIGSTOP;
  }
  auto queues = thread.Queues();
  return queues && (queues->caught & SignalBit(signal)) == 0;
}

}  // namespace

// By the stops of its calls, where one of them is to be interrupted.
void HomeSignals::GoOn(int signal) {
  // Stopped again right before the call, it would look as if never begun.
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
      EndByStop();
      if (holding_ != Holding::kNo && group_stop_.returns_home) {
        EndCall();  // a stopped process takes no input
        EnforceHold();
        GoOn();
        return;
      }
      (void)thread_.Listen();
      BeQuiet();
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

// Of an instruction of the program's, which comes home to have it.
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
    return;  // or it is dying
  }
  bool by_cpu_time =
      signal == SIGXCPU || signal == SIGPROF || signal == SIGVTALRM;
  if (by_cpu_time && info->si_code == SI_USER && info->si_pid == ::getpid()) {
    // From cpu_limit.h or cpu_timer_watch.h, in the kernel's stead.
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
    // Its group-stop, which an orphaned process group does not get, stops the
    // remote.
    EndByStop();
    GoOn(signal);
    TryToHold();
    return;
  }
  Offer(*info, of_thread);
}

// Came in through a call's temporary mask while all others are held: back onto
// its queue, and the call is interrupted, to be made again when it is home.
void HomeSignals::PutBack(int signal) {
  if (signal == SIGSTOP) {
    stop_later_ = true;  // the agent is needed until it is home
    GoOn();
    return;
  }
  UndoEintr();  // which was for this signal
  EndCall();
  Requeue(signal, kAllSignals | SignalBit(signal));
}

void HomeSignals::Requeue(int signal, std::uint64_t mask) {
  auto queues = thread_.Queues();
  if (signal >= kFirstRealTime && queues && queues->Pends(signal)) {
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

void HomeSignals::BeQuiet() {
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
  (void)thread_.Interrupt();  // its stop puts the mask back
}

void HomeSignals::Release() {
  holding_ = Holding::kNo;
  when_held_ = nullptr;
  calls_.Release();
  if (std::exchange(stop_later_, false)) {
    thread_.StopAgain();
  }
  (void)thread_.Interrupt();  // its stop puts the mask back
}

// Some calls become EINTR by a mere stop (epoll_wait, semtimedop and others in
// signal(7)); they are made again.
void HomeSignals::UndoEintr() {
  auto registers = InCall();
  if (registers && registers->result() == -EINTR) {
    registers->SetInterrupted(registers->call_number(), kRestartNoHand);
    (void)thread_.SetRegisters(*registers);
  }
}

// A stop signal ends such calls natively, too.
void HomeSignals::EndByStop() {
  auto registers = InCall();
  if (registers && registers->result() == -EINTR) {
    registers->FinishCall(-EINTR);
    (void)thread_.SetRegisters(*registers);
  }
}

void HomeSignals::KeepTime() {
  auto registers = InCall();
  if (registers && calls_.KeepTime(*registers)) {
    (void)thread_.SetRegisters(*registers);
  }
}

// A signal that would be ignored natively.
void HomeSignals::Drop() {
  UndoEintr();
  KeepTime();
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
    // Blocked there: blocked here too, and back onto its queue.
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
  // One that ends the process might as well have come before the call. Begun
  // now, a read of the terminal in the background would stop the process.
  const bool ends = !signals_.process.HasHandler(offered.info.si_signo);
  if (!ends && calls_.Busy() &&
      !HasBegun(thread_, agent_code_, agent_, calls_)) {
    // The program has made it before the signal came. So it begins, with an
    // interrupt on its way: it gives what is there, or was interrupted.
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

// The handler's mask is in force here at once, not only when the remote tells
// it: what it blocks stays on the queues here, where sigpending sees it.
void HomeSignals::EnterHandler(const Offered& offered) {
  int signal = offered.info.si_signo;
  if (!signals_.process.HasHandler(signal)) {
    return;
  }
  // Of a SA_RESETHAND home is told in its turn.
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
  // What the agent does otherwise is ours: the kernel makes it again.
  if (!registers || !calls_.InAgent()) {
    EndCallNotBegun();
    return;
  }
  // Also where it has a result, EINTR included: what comes next is no more a
  // signal of this call.
  registers->FinishCall(registers->result());
  (void)thread_.SetRegisters(*registers);
}

// Never by letting it go on and interrupting it again: an interrupt that comes
// before it has a CPU stops it where it was, for ever on a busy machine.
void HomeSignals::EndCallNotBegun() {
  if (!calls_.Busy()) {
    return;
  }
  if (!calls_.InAgent()) {
    calls_.EndWaiting();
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
    UndoEintr();  // of an interrupt alone
  }
  if (holding_ == Holding::kWanted) {
    if (calls_.SettingMask() || deliverable) {
      // Signals that are unblocked together, or let in by a call together, are
      // delivered together: the next one stops here at once, or the mask is
      // set first.
      GoOn();
      return;
    }
    EnforceHold();
  } else if (holding_ == Holding::kNo) {
    if (calls_.TemporaryMask()) {
      // What only that lets in waits until the call is made again: SIGCONT
      // interrupts a traced thread before it is delivered.
      UndoEintr();
    }
    (void)thread_.SetSignalMask(signals_.mask);
    if (!queues || (queues->pending & ~signals_.mask) == 0) {
      BeQuiet();
    }
  }
  if (cancel_ && calls_.Busy()) {
    EndCall();
  } else {
    KeepTime();
  }
  cancel_.reset();
  GoOn();
}

}  // namespace ssi
