// Home side of signal forwarding, one instance per stand-in thread. Handles the
// thread's ptrace stops while the process is remote: offers incoming signals to
// the remote, reports group-stops, and interrupts forwarded syscalls. The
// deputy passes it the stops and the remote's answers.
#ifndef SSI_DEPUTY_CALLS_HOME_SIGNALS_H_
#define SSI_DEPUTY_CALLS_HOME_SIGNALS_H_

#include <cstdint>
#include <functional>
#include <optional>

#include "deputy/calls/agent_jobs.h"
#include "deputy/calls/call_server.h"
#include "deputy/calls/signal_origins.h"
#include "deputy/calls/signalled_stand_in.h"
#include "process/signals/signal_state.h"
#include "process/tracing/registers.h"
#include "process/tracing/wait_status.h"
#include "proto/session.pb.h"

namespace ssi {

// Job control state shared by all threads of a stand-in.
struct GroupStop {
  bool stopped = false;
  // The current Hold is for a return home. The agents then run in spite of the
  // group-stop, which the kernel reinstates when the tracer detaches.
  bool returns_home = false;
};

// A process-directed signal is offered for the thread that the home kernel
// chose. If refused, it is requeued and the kernel chooses another thread,
// until all block it.
//
// The thread stays in its signal-delivery-stop until the remote answers. An
// accepted signal is suppressed here and ends the thread's current syscall. A
// refused signal returns to the queue that it came from.
//
// A requeued signal goes ahead of later signals with the same number, as does
// an accepted one that returns home undelivered. The order is not repaired if
// one of them is a timer's or would exceed the limit on queued signals. An
// accepted signal whose action has become "stop" by the time of delivery
// returns home with the process. If a signal kills the remote, the stand-in
// dies of the same signal.
//
// Owner:      HomeThread, while the process is remote. Borrows the thread.
// Threads:    tracer thread only.
// Invariants: at most one signal is offered at a time.
class HomeSignals {
 public:
  struct Hooks {
    std::function<void(const wire::SignalOffer&)> offer;
    std::function<void(int signal)> stopped;  // entered a group-stop
    std::function<void()> continued;
    // A signal was consumed or requeued; waiting threads should check again.
    std::function<void()> taken;
  };

  struct Parts {
    HostPid pid{};
    SignalledStandIn& thread;
    RemoteAddr agent_code{};
    const AgentJobs& agent;
    CallServer& calls;
    ThreadSignals& signals;
    GroupStop& group_stop;
    SignalOrigins& origins;
  };
  HomeSignals(const Parts& parts, Hooks hooks)
      : pid_(parts.pid),
        thread_(parts.thread),
        agent_code_(parts.agent_code),
        agent_(parts.agent),
        calls_(parts.calls),
        signals_(parts.signals),
        group_stop_(parts.group_stop),
        origins_(parts.origins),
        hooks_(std::move(hooks)) {}

  // Handles a ptrace stop. Must not be called for an exit.
  void OnStop(const Stop& stop);
  void OnAnswer(const wire::SignalAnswer& answer);
  // Resumes the thread without an answer, because the remote has exited.
  void GiveUpOffer();
  [[nodiscard]] bool Offers() const { return offered_.has_value(); }
  // Leaves signals queued at home until OfferAgain(). Used during execve(2),
  // which may replace the program before the remote could answer.
  void KeepSignals() { keeping_ = Keeping::kAll; }
  void OfferAgain();
  // The remote cancels call `id`, which then completes or is interrupted.
  void OnCancel(std::uint64_t id);

  // Blocks all signals in this thread before the process returns home. Calls
  // `then` once no offer is outstanding. Release() undoes it.
  void Hold(std::function<void()> then);
  void Release();
  // Retries a pending Hold() or AwaitQuiet().
  void TryToHold();
  // For use with Release(): calls `then` once all deliverable signals have been
  // offered and answered, or the thread is in a group-stop.
  void AwaitQuiet(std::function<void()> then) { when_quiet_ = std::move(then); }
  [[nodiscard]] bool held() const { return holding_ == Holding::kInForce; }
  // True if a SIGSTOP was deferred and has yet to take effect.
  [[nodiscard]] bool stop_later() const { return stop_later_; }

 private:
  struct Offered {
    std::uint64_t id = 0;
    siginfo_t info{};
    bool temporary = false;
    bool of_thread = false;
    std::uint64_t under = 0;  // the signal mask at delivery
  };
  void OnSignal(int signal);
  void UndoEintr();
  void FinalizeEintr();
  // Adjusts the timeout of an interrupted call that will be restarted.
  void AdjustTimeout();
  void Drop();
  void Offer(const siginfo_t& info, bool of_thread);
  void EnterHandler(const Offered& offered);
  void OnInterrupted();
  void EnforceHold();
  // In a stop: the registers, if the thread is in a call of the agent's job.
  [[nodiscard]] std::optional<Registers> InCall() const;
  // In a stop: ends the current call with the value that the kernel left in
  // rax.
  void EndCall();
  // In a stop outside the call: ensures that the call is not executed.
  void EndCallNotBegun();
  void GoOn(int signal = 0);
  void PutBack(int signal);
  void NotifyQuiet();
  bool SkipsFault(const siginfo_t& info);
  // Returns `signal` to its queue and sets `mask`, which must block it.
  void Requeue(int signal, std::uint64_t mask);

  HostPid pid_;
  SignalledStandIn& thread_;
  RemoteAddr agent_code_;
  const AgentJobs& agent_;
  CallServer& calls_;
  ThreadSignals& signals_;
  GroupStop& group_stop_;
  SignalOrigins& origins_;
  Hooks hooks_;

  std::optional<Offered> offered_;
  std::uint64_t next_offer_ = 1;
  bool stop_later_ = false;
  std::optional<std::uint64_t> cancel_;
  enum class Keeping : std::uint8_t { kNone, kAll, kSome };  // kSome: requeued
  Keeping keeping_ = Keeping::kNone;
  enum class Holding : std::uint8_t { kNo, kWanted, kInForce };
  Holding holding_ = Holding::kNo;
  std::function<void()> when_held_;
  std::function<void()> when_quiet_;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_CALLS_HOME_SIGNALS_H_
