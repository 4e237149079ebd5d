#ifndef SSI_REMOTE_CALLS_AWAY_SIGNALS_H_
#define SSI_REMOTE_CALLS_AWAY_SIGNALS_H_

#include <signal.h>

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <vector>

#include "base/result.h"
#include "process/change.h"
#include "process/image.h"
#include "process/signals/signal_state.h"
#include "proto/session.pb.h"
#include "remote/calls/accepted_signals.h"
#include "remote/calls/signalled_guest.h"

namespace ssi {

// The signals of one thread of a guest: judges what home offers, delivers it
// with its siginfo, and tells home what that changed.
//
// Home offers a signal; the kernel here holds the true mask. Unblocked: it is
// accepted and sent to the thread, and home ends the call that the thread may
// wait in. Blocked: refused, and home puts it back on its queue.
//
// Owner:      the remote. Borrows the thread.
// Threads:    the tracer's.
// Invariants: an offer is answered as soon as the mask can be read, for home's
//             thread stands still until then, and with it the call that this
//             thread may wait for. Home takes an accepted signal for handled,
//             with what its handler blocks: where it comes to something else,
//             home is told the mask.
class AwaySignals {
 public:
  struct Hooks {
    std::function<void(const wire::SignalAnswer&)> answer;
    std::function<void(const Change&)> tell;
    // A signal was accepted while the thread waits here for something that is
    // not a home call.
    std::function<void()> interrupt_local;
    // The thread is to enter a handler, and may be stopped where the program's
    // memory must not say that it was.
    std::function<void()> before_handler;
  };

  struct Parts {
    HomePid tid;  // the thread's number at home
    SignalledGuest& thread;
    ThreadSignals& signals;
  };
  AwaySignals(const Parts& parts, Hooks hooks)
      : tid_(parts.tid),
        thread_(parts.thread),
        signals_(parts.signals),
        hooks_(std::move(hooks)) {}

  // The thread is about to run; until then it has not its own mask.
  void OnStarting() { started_ = true; }
  // kProtocol for what is no signal.
  Status OnOffer(const wire::SignalOffer& offer);
  // The thread is stopped where its mask can be read and set.
  void OnThreadStopped();
  // The thread has entered a call, which was begun. A stop that was asked for
  // before comes only when the call is answered, and home may answer it only
  // when the offers are.
  void OnCallTaken();
  // It is in the delivery stop of `signal`. Makes it go on; false, and it stays
  // there, where that is to stop the process, which it can only be at home.
  [[nodiscard]] bool OnDeliveryStop(int signal);
  // The thread is about to be answered: a temporary mask needs a stop before
  // the program runs on.
  void BeforeAnswer();

  // An rt_sigprocmask or rt_sigreturn that unblocks is on its way home: what
  // home offers now is judged by the mask that is to come.
  void AwaitMask(std::uint64_t mask) { awaited_mask_ = mask; }
  void MaskArrived() { awaited_mask_.reset(); }

  // The program is about to ignore this signal. True where the kernel may throw
  // one away that is on its way to this thread.
  bool OnIgnored(int signal);
  // The kernel may have thrown away what was on its way: by a change of its
  // action, or because a continue signal and stop signals end each other.
  void DropLost();

  // Accepted, sent to the thread, but not delivered: they move with it.
  [[nodiscard]] std::vector<QueuedSignal> Undelivered() const;
  // Those with which it has arrived: accepted on the node before.
  void TakeUp(const std::vector<QueuedSignal>& undelivered) {
    for (const auto& signal : undelivered) {
      SendToThread(signal);
    }
  }
  // One that another thread had accepted, which has ended.
  void TakeOver(const siginfo_t& info) { SendToThread({info, false}); }

 private:
  struct Offer {
    std::uint64_t id = 0;
    QueuedSignal signal;
    std::optional<std::uint64_t> temporary_mask;  // of the call that let it in
  };
  void Judge(const Offer& offer);
  void JudgeWaiting();
  void Accept(const Offer& offer);
  void Refuse(const Offer& offer, std::uint64_t mask);
  void SendToThread(const QueuedSignal& signal);
  void SendNext();
  bool Unload(int signal);
  [[nodiscard]] bool IsWarning(int signal) const;
  void BeforeHandler();
  void EnterHandler(int signal, std::uint64_t under);
  void TellMask();
  void DeliverToHandler(int signal);
  void DropIgnored();
  bool KeepForHome();
  [[nodiscard]] std::uint64_t MaskWhenDelivered() const;
  void GoToDelivery();
  void FinishTemporaryStep();
  [[nodiscard]] std::uint64_t MaskNow() const;

  struct Temporary {
    std::uint64_t mask = 0;      // while the call waited
    std::uint64_t old_mask = 0;  // to be in force after the handler
    enum class Step : std::uint8_t { kWaitStop, kWaitDelivery, kWaitFrame };
    Step step = Step::kWaitStop;
  };

  HomePid tid_;
  SignalledGuest& thread_;
  ThreadSignals& signals_;
  Hooks hooks_;
  std::deque<Offer> waiting_;
  AcceptedSignals accepted_;
  std::vector<QueuedSignal> stops_;  // to be delivered at home
  std::optional<std::uint64_t> awaited_mask_;
  std::optional<Temporary> temporary_;
  bool started_ = false;
};

}  // namespace ssi

#endif  // SSI_REMOTE_CALLS_AWAY_SIGNALS_H_
