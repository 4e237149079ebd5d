// Interface through which AwaySignals inspects and controls a guest thread.
// TracedGuest implements it with ptrace(2) and /proc. See
// remote/guest/guest_thread.h for the thread states and the resume methods.
#ifndef SSI_REMOTE_CALLS_SIGNALLED_GUEST_H_
#define SSI_REMOTE_CALLS_SIGNALLED_GUEST_H_

#include <signal.h>

#include <cstdint>
#include <optional>

#include "base/result.h"
#include "process/signals/signal_queues.h"
#include "remote/guest/guest_thread.h"

namespace ssi {

class SignalledGuest {
 public:
  virtual ~SignalledGuest() = default;

  // ---- in any state ----
  [[nodiscard]] virtual GuestThread::Place place() const = 0;
  [[nodiscard]] virtual bool IsPausedForOwner() const = 0;
  // Returns nullopt if the thread is dying, or may have dequeued a signal whose
  // delivery stop has not been handled yet.
  [[nodiscard]] virtual std::optional<SignalQueues> Queues() const = 0;
  virtual void RequestStop() = 0;
  // Sends a thread-directed signal from the supervisor.
  virtual void Send(int signal) = 0;

  // ---- unless running ----
  // Returns nullopt if the thread is dying.
  [[nodiscard]] virtual std::optional<std::uint64_t> Mask() const = 0;

  // ---- in a stop ----
  virtual void SetMask(std::uint64_t mask) = 0;
  // Returns nullopt if the thread is dying.
  [[nodiscard]] virtual std::optional<siginfo_t> Info() const = 0;
  virtual void SetInfo(const siginfo_t& info) = 0;
  virtual void RunToSignal() = 0;
  virtual void LeaveStop(int signal) = 0;
  virtual void StepInto(int signal) = 0;
  // At a handler's first instruction, sets the mask that sigreturn restores.
  virtual void SetMaskAfterHandler(std::uint64_t mask) = 0;
};

}  // namespace ssi

#endif  // SSI_REMOTE_CALLS_SIGNALLED_GUEST_H_
