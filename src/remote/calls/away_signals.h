// Signal delivery to one guest thread. Accepts or refuses the signals that home
// offers (deputy/calls/home_signals.h), raises them with tgkill(2), restores
// their siginfo in the ptrace signal-delivery stop, and reports mask and action
// changes to home. Called by Guest and AwayCalls.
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

// The local kernel holds the authoritative mask. An unblocked signal is
// accepted and sent to the thread, and home interrupts any forwarded syscall. A
// blocked signal is refused, and home requeues it.
//
// Owner:      GuestTask. Borrows the thread.
// Threads:    tracer thread only.
// Invariants: an offer is answered as soon as the mask is readable, because the
//             stand-in's thread, and thus any forwarded syscall, is stopped
//             until then. Home assumes that an accepted signal's handler runs
//             and applies its mask; otherwise home is sent the real mask.
class AwaySignals {
 public:
  struct Hooks {
    std::function<void(const wire::SignalAnswer&)> answer;
    std::function<void(const Change&)> tell;
    // A signal was accepted; interrupts a local wait, if there is one.
    std::function<void()> interrupt_local;
    // The thread is about to enter a handler. Moves it out of code whose
    // address must not appear in the signal frame.
    std::function<void()> before_handler;
    // Whether its limit on core files allows one.
    std::function<bool()> may_dump_core;
  };

  struct Parts {
    HomePid tid;  // home tid
    SignalledGuest& thread;
    ThreadSignals& signals;
  };
  AwaySignals(const Parts& parts, Hooks hooks)
      : tid_(parts.tid),
        thread_(parts.thread),
        signals_(parts.signals),
        hooks_(std::move(hooks)) {}

  // The thread is about to run. Until then its kernel mask is not the
  // program's.
  void OnStarting() { started_ = true; }
  // Fails with kProtocol if the offer holds no valid signal.
  Status OnOffer(const wire::SignalOffer& offer);
  // The thread is in a stop in which its mask can be read and set.
  void OnThreadStopped();
  // Answers waiting offers once the thread's syscall has been dispatched. A
  // requested stop arrives only after the syscall's reply, and home may not
  // reply until the offers are answered.
  void OnCallTaken();
  // Handles the signal-delivery stop and resumes the thread, or leaves it
  // stopped for what must happen at home.
  enum class Delivery : std::uint8_t { kDone, kStopsAtHome, kDumpsAtHome };
  [[nodiscard]] Delivery OnDeliveryStop(int signal);
  // The process stays here, so it dies without a core file.
  void OnMoveFailed();
  // Call before answering a syscall: applying a temporary mask requires a stop
  // before the program continues.
  void BeforeAnswer();

  // An rt_sigprocmask or rt_sigreturn that unblocks signals has been forwarded.
  // Until MaskArrived(), offers are checked against the new mask.
  void AwaitMask(std::uint64_t mask) { awaited_mask_ = mask; }
  void MaskArrived() { awaited_mask_.reset(); }

  // The program is about to ignore `signal`. Returns true if the kernel may
  // then discard a carrier in flight to this thread.
  bool OnIgnored(int signal);
  // Forgets carriers that the kernel has discarded, after a change of action or
  // because SIGCONT and stop signals cancel each other.
  void DropLost();

  // Returns accepted but undelivered signals, which migrate with the thread.
  [[nodiscard]] std::vector<QueuedSignal> Undelivered() const;
  // Queues the undelivered signals from the previous node.
  void RestoreUndelivered(const std::vector<QueuedSignal>& undelivered) {
    for (const auto& signal : undelivered) {
      SendToThread(signal);
    }
  }
  // Takes over a signal that a thread accepted before it exited.
  void TakeOver(const siginfo_t& info) { SendToThread({info, false}); }

 private:
  struct Offer {
    std::uint64_t id = 0;
    QueuedSignal signal;
    std::optional<std::uint64_t> temporary_mask;  // of the interrupted syscall
  };
  void Judge(const Offer& offer);
  void JudgeWaiting();
  void Accept(const Offer& offer);
  void Refuse(const Offer& offer, std::uint64_t mask);
  void SendToThread(const QueuedSignal& signal);
  void SendNext();
  bool RestoreSiginfo(int signal);
  [[nodiscard]] bool IsBatchWarning(int signal) const;
  void BeforeHandler();
  void EnterHandler(int signal, std::uint64_t under);
  void ReportMask();
  void DeliverToHandler(int signal);
  void DropIgnored();
  bool KeepForHome(bool of_thread);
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
  std::vector<QueuedSignal> for_home_;  // to be delivered there
  bool has_tried_to_dump_ = false;
  std::optional<std::uint64_t> awaited_mask_;
  std::optional<Temporary> temporary_;
  bool started_ = false;
};

}  // namespace ssi

#endif  // SSI_REMOTE_CALLS_AWAY_SIGNALS_H_
