#include "remote/calls/away_signals.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

namespace ssi {

namespace {

// By default, as signal(7) has it.
bool DumpsCore(int signal) {
  constexpr std::array kDumping = {SIGQUIT, SIGILL,  SIGTRAP, SIGABRT, SIGBUS,
                                   SIGFPE,  SIGSEGV, SIGXCPU, SIGXFSZ, SIGSYS};
  return std::ranges::contains(kDumping, signal);
}

std::optional<siginfo_t> InfoOf(const wire::SignalOffer& offer) {
  siginfo_t info{};
  if (offer.info().size() != sizeof info) {
    return std::nullopt;
  }
  std::memcpy(&info, offer.info().data(), sizeof info);
  if (info.si_signo < 1 || info.si_signo > kSignalCount) {
    return std::nullopt;
  }
  return info;
}

}  // namespace

std::uint64_t AwaySignals::MaskNow() const {
  if (temporary_) {
    // For further signals that arrive together with the one that interrupted
    // the syscall, before or after home has restored the original mask.
    return temporary_->mask & temporary_->old_mask;
  }
  if (awaited_mask_) {
    return *awaited_mask_;
  }
  if (!started_) {
    return signals_.mask;
  }
  // Home waits for an answer, even if no descriptor is left to read /proc.
  return thread_.Mask().value_or(signals_.mask);
}

Status AwaySignals::OnOffer(const wire::SignalOffer& offer) {
  auto info = InfoOf(offer);
  if (!info) {
    return Fail(ErrorCode::kProtocol, "malformed signal offer");
  }
  waiting_.push_back({offer.offer(),
                      {*info, offer.of_thread()},
                      offer.temporary() ? std::optional(offer.temporary_mask())
                                        : std::nullopt});
  JudgeWaiting();
  return {};
}

void AwaySignals::OnThreadStopped() {
  DropLost();
  if (temporary_ && temporary_->step == Temporary::Step::kWaitStop) {
    // The syscall has returned. Apply its temporary mask, so that the kernel
    // delivers the signal that interrupted it.
    temporary_->step = Temporary::Step::kWaitDelivery;
    thread_.SetMask(temporary_->mask);
  }
  JudgeWaiting();
  if (temporary_ && temporary_->step == Temporary::Step::kWaitDelivery) {
    GoToDelivery();
  }
}

// Delivers even if the thread is held: a signal frame can record both masks,
// but an image cannot.
void AwaySignals::GoToDelivery() {
  auto queues = thread_.Queues();
  if (queues && queues->AnyDeliverable()) {
    thread_.RunToSignal();
  } else {
    thread_.SetMask(temporary_->old_mask);
    temporary_.reset();
  }
}

void AwaySignals::OnCallTaken() {
  JudgeWaiting();
}

void AwaySignals::JudgeWaiting() {
  while (!waiting_.empty() &&
         !(temporary_ && temporary_->step == Temporary::Step::kWaitFrame)) {
    if (thread_.place() == GuestThread::Place::kRunning) {
      thread_.RequestStop();
      return;  // decided at the stop
    }
    Offer offer = waiting_.front();
    waiting_.pop_front();
    Judge(offer);
  }
}

void AwaySignals::Judge(const Offer& offer) {
  const std::uint64_t mask = MaskNow();
  if (offer.temporary_mask && !temporary_) {
    temporary_ = Temporary{*offer.temporary_mask, mask};
    // Send it now, to preserve the order of home's offers.
    SendToThread(offer.signal);
    Accept(offer);
    return;
  }
  if ((mask & SignalBit(offer.signal.info.si_signo)) != 0) {
    Refuse(offer, temporary_ ? temporary_->old_mask : mask);
    return;
  }
  SendToThread(offer.signal);
  Accept(offer);
  if (thread_.place() == GuestThread::Place::kNotified) {
    hooks_.interrupt_local();
  }
  // A guest that is paused for the node's owner must still be killable.
  if (thread_.IsPausedForOwner()) {
    thread_.RunToSignal();
  }
}

void AwaySignals::Accept(const Offer& offer) {
  wire::SignalAnswer answer;
  answer.set_offer(offer.id);
  answer.set_thread(Raw(tid_));
  answer.set_accepted(true);
  hooks_.answer(answer);
}

void AwaySignals::Refuse(const Offer& offer, std::uint64_t mask) {
  wire::SignalAnswer answer;
  answer.set_offer(offer.id);
  answer.set_thread(Raw(tid_));
  answer.set_mask(mask);
  hooks_.answer(answer);
}

void AwaySignals::SendToThread(const QueuedSignal& signal) {
  DropLost();
  accepted_.Add(signal);
  SendNext();
}

void AwaySignals::SendNext() {
  for (int signal : accepted_.TakeCarriersToSend()) {
    thread_.Send(signal);
  }
}

bool AwaySignals::OnIgnored(int signal) {
  accepted_.Ignore(signal);
  return accepted_.InFlight(signal);
}

void AwaySignals::DropLost() {
  auto on_way = accepted_.InFlight();
  if (on_way.empty()) {
    return;
  }
  auto queues = thread_.Queues();
  if (!queues) {
    return;
  }
  bool lost = false;
  for (int signal : on_way) {
    if (!queues->IsPending(signal)) {
      accepted_.Lose(signal);
      lost = true;
    }
  }
  if (lost) {
    ReportMask();
    SendNext();
  }
}

// In a carrier's delivery stop, substitutes the original siginfo and sends the
// next carrier. Returns false if the signal did not come from home.
bool AwaySignals::RestoreSiginfo(int signal) {
  auto carrier = thread_.Info();
  if (!carrier || carrier->si_code != SI_TKILL) {
    return false;  // dying, a real fault, or sent on this node
  }
  auto info = accepted_.Arrive(signal);
  if (info) {
    thread_.SetInfo(*info);
    SendNext();
  }
  return info.has_value();
}

// Some batch systems send these signals to all processes of a batch job before
// killing or suspending it. They are meant for the node's ssid.
bool AwaySignals::IsBatchWarning(int signal) const {
  if (signal != SIGUSR1 && signal != SIGUSR2 && signal != SIGTERM &&
      signal != SIGCONT && signal != SIGTSTP) {
    return false;
  }
  auto info = thread_.Info();
  return info && info->si_code == SI_USER;
}

void AwaySignals::BeforeAnswer() {
  if (temporary_ && temporary_->step == Temporary::Step::kWaitStop) {
    thread_.RequestStop();
  }
}

// Returns the mask after all accepted signals are delivered, as home predicts
// it. Reporting this keeps home from briefly unblocking signals that the next
// handler blocks.
std::uint64_t AwaySignals::MaskWhenDelivered() const {
  SignalState after = signals_.process;
  std::uint64_t mask = signals_.mask;
  for (const auto& signal : accepted_.All()) {
    if (after.HasHandler(signal.info.si_signo)) {
      mask = after.EnterHandler(signal.info.si_signo, mask);
    }
  }
  return mask;
}

void AwaySignals::ReportMask() {
  Change mask;
  mask.kind = Change::Kind::kMask;
  mask.mask = MaskWhenDelivered();
  hooks_.tell(mask);
}

void AwaySignals::EnterHandler(int signal, std::uint64_t under) {
  KernelSigaction before =
      signals_.process.actions()[static_cast<std::size_t>(signal - 1)];
  signals_.mask = signals_.process.EnterHandler(signal, under);
  ReportMask();
  const KernelSigaction& after =
      signals_.process.actions()[static_cast<std::size_t>(signal - 1)];
  if (after != before) {  // SA_RESETHAND
    Change action;
    action.kind = Change::Kind::kAction;
    action.signal = signal;
    action.action = after;
    hooks_.tell(action);
  }
}

// Preserves the siginfo, since the hook may single-step the thread.
void AwaySignals::BeforeHandler() {
  auto info = thread_.Info();
  if (info) {
    hooks_.before_handler();
    thread_.SetInfo(*info);
  }
}

AwaySignals::Delivery AwaySignals::OnDeliveryStop(int signal) {
  if (temporary_ && temporary_->step == Temporary::Step::kWaitFrame &&
      signal == SIGTRAP) {
    FinishTemporaryStep();
    JudgeWaiting();
    return Delivery::kDone;
  }
  bool of_home = RestoreSiginfo(signal);
  DropLost();
  const bool of_node = !of_home && IsBatchWarning(signal);
  if (!of_node && signals_.process.HasHandler(signal)) {
    DeliverToHandler(signal);
  } else if (of_node || signals_.process.Ignored(signal)) {
    DropIgnored();
  } else if (of_home && signals_.process.Stops(signal) && KeepForHome(false)) {
    return Delivery::kStopsAtHome;
  } else if (DumpsCore(signal) && hooks_.may_dump_core() &&
             !std::exchange(has_tried_to_dump_, true) && KeepForHome(true)) {
    return Delivery::kDumpsAtHome;
  } else {
    // Either the signal is fatal, and must be delivered under the mask that
    // admitted it, since a blocked signal is requeued (ptrace_signal,
    // kernel/signal.c). Or it is a stop signal from this node, whose sender
    // will also continue the process.
    thread_.LeaveStop(signal);
  }
  JudgeWaiting();
  return Delivery::kDone;
}

void AwaySignals::OnMoveFailed() {
  const auto is_fatal = [](const QueuedSignal& signal) {
    return DumpsCore(signal.info.si_signo);
  };
  if (const auto fatal = std::ranges::find_if(for_home_, is_fatal);
      fatal != for_home_.end()) {
    SendToThread(*fatal);
    for_home_.erase(fatal);
  }
}

// Saves a signal that dumps core, or a stop signal whose handler was removed
// after it was accepted.
bool AwaySignals::KeepForHome(bool of_thread) {
  auto info = thread_.Info();
  if (!info) {
    return false;  // the thread is dying
  }
  for_home_.push_back({*info, of_thread});
  if (temporary_) {
    thread_.SetMask(temporary_->old_mask);
    temporary_.reset();
  }
  return true;
}

void AwaySignals::DeliverToHandler(int signal) {
  BeforeHandler();
  if (auto under = thread_.Mask()) {
    EnterHandler(signal, *under);
  }
  if (temporary_ && temporary_->step == Temporary::Step::kWaitDelivery) {
    // One step: the kernel builds the frame and traps at the handler's first
    // instruction, where the mask that the frame restores can be set.
    temporary_->step = Temporary::Step::kWaitFrame;
    thread_.StepInto(signal);
    return;
  }
  thread_.LeaveStop(signal);
}

void AwaySignals::DropIgnored() {
  ReportMask();
  if (temporary_ && temporary_->step == Temporary::Step::kWaitDelivery) {
    GoToDelivery();  // other signals that the temporary mask admits
  }
  if (thread_.place() == GuestThread::Place::kStopped) {
    thread_.LeaveStop(0);
  }
}

void AwaySignals::FinishTemporaryStep() {
  thread_.SetMaskAfterHandler(temporary_->old_mask);
  temporary_.reset();
  thread_.LeaveStop(0);
}

std::vector<QueuedSignal> AwaySignals::Undelivered() const {
  auto left = accepted_.All();
  left.insert(left.end(), for_home_.begin(), for_home_.end());
  return left;
}

}  // namespace ssi
