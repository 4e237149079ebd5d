#ifndef SSI_REMOTE_CALLS_SIGNALLED_GUEST_H_
#define SSI_REMOTE_CALLS_SIGNALLED_GUEST_H_

#include <signal.h>

#include <cstdint>
#include <optional>

#include "base/result.h"
#include "process/signals/signal_queues.h"
#include "remote/guest/guest_thread.h"

namespace ssi {

// A thread of a guest, as its signals need it (guest_thread.h has the words).
class SignalledGuest {
 public:
  virtual ~SignalledGuest() = default;

  // ---- whatever it does ----
  [[nodiscard]] virtual GuestThread::Place place() const = 0;
  [[nodiscard]] virtual bool StandsBack() const = 0;
  // Nothing where it is dying, or where what has left them has not been seen in
  // its delivery stop yet.
  [[nodiscard]] virtual std::optional<SignalQueues> Queues() const = 0;
  virtual void RequestStop() = 0;
  // To this thread alone, from us.
  virtual void Send(int signal) = 0;

  // ---- not while it runs ----
  // Nothing where it is dying.
  [[nodiscard]] virtual std::optional<std::uint64_t> Mask() const = 0;

  // ---- in a stop ----
  virtual void SetMask(std::uint64_t mask) = 0;
  // Nothing where it is dying.
  [[nodiscard]] virtual std::optional<siginfo_t> Info() const = 0;
  virtual void SetInfo(const siginfo_t& info) = 0;
  virtual void RunToSignal() = 0;
  virtual void LeaveStop(int signal) = 0;
  virtual void StepInto(int signal) = 0;
  // At the first instruction of a handler: the mask that comes after it.
  virtual void SetMaskAfterHandler(std::uint64_t mask) = 0;
};

}  // namespace ssi

#endif  // SSI_REMOTE_CALLS_SIGNALLED_GUEST_H_
