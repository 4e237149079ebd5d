// Hides a batch system's SIGTERM, SIGTSTP and SIGCONT from a direct task, so
// that it can still be saved. They come by kill(2) from outside the task's pid
// namespace; the task host sends its own by sigqueue(3). CallTracer consults
// the shield that the task's init has installed, and the task host reads its
// state.
#ifndef SSI_SUPERVISOR_TRACER_SIGNAL_SHIELD_H_
#define SSI_SUPERVISOR_TRACER_SIGNAL_SHIELD_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <span>

#include "base/ids.h"
#include "base/result.h"
#include "process/tracing/tracee.h"

namespace ssi {

// Owner:   TaskRelay. It lies in memory that stays shared across fork(2).
// Threads: the tracing thread, except IsComplete().
class SignalShield {
 public:
  // While `*hold`, which is shared too, no SIGCONT lets the task run. It may be
  // null.
  static Result<std::shared_ptr<SignalShield>> Make(
      const std::atomic<bool>* hold);
  // Null unless this process has called Install().
  static SignalShield* Current();
  void Install();

  // Whether the task cannot have seen such a SIGTERM since it became traced.
  [[nodiscard]] bool IsComplete() const { return state_ == State::kComplete; }

  // All of the task's `processes` are stopped and traced.
  void OnAttached(std::span<const HostPid> processes);
  // A signal that is accepted by sigwait(3) or signalfd(2) passes no tracer.
  void OnCall(HostPid thread, std::uint64_t nr, const CallArgs& args);
  void OnBypassed() { state_ = State::kBypassed; }
  // Whether to suppress the signal of a signal-delivery-stop.
  bool Suppresses(const Tracee& thread, int signal);
  void AwaitRelease() const;

 private:
  enum class State : std::uint8_t { kUntraced, kComplete, kBypassed };

  explicit SignalShield(const std::atomic<bool>* hold) : hold_(hold) {}

  const std::atomic<bool>* hold_;
  std::atomic<State> state_ = State::kUntraced;
};

bool HasPendingSignal(HostPid process, int signal);

}  // namespace ssi

#endif  // SSI_SUPERVISOR_TRACER_SIGNAL_SHIELD_H_
