#ifndef SSI_HOME_CALLS_SIGNALLED_STAND_IN_H_
#define SSI_HOME_CALLS_SIGNALLED_STAND_IN_H_

#include <signal.h>

#include <cstdint>
#include <optional>

#include "base/ids.h"
#include "base/result.h"
#include "process/tracing/registers.h"
#include "process/signals/signal_queues.h"

namespace ssi {

// A thread of a stand-in, as its signals need it (process/tracing/tracee.h has the
// words). Errors are kGone where it is dying.
class SignalledStandIn {
 public:
  virtual ~SignalledStandIn() = default;

  // ---- whatever it does ----
  [[nodiscard]] virtual HostPid tid() const = 0;
  [[nodiscard]] virtual std::optional<SignalQueues> Queues() const = 0;
  virtual Status Interrupt() = 0;
  // Its process is stopped by a SIGSTOP that was taken from it.
  virtual void StopAgain() = 0;

  // ---- in a stop ----
  [[nodiscard]] virtual Result<Registers> GetRegisters() const = 0;
  virtual Status SetRegisters(const Registers& registers) = 0;
  [[nodiscard]] virtual Result<siginfo_t> GetSignalInfo() const = 0;
  virtual Status SetSignalInfo(const siginfo_t& info) = 0;
  virtual Status SetSignalMask(std::uint64_t mask) = 0;
  virtual Status Listen() = 0;
  // Goes on, with `signal` delivered (0: none).
  virtual Status Continue(int signal) = 0;
  // The same, and stops where a call begins or ends.
  virtual Status StepToSyscall(int signal) = 0;
  // In the delivery stop of a real-time signal: puts it back before those of
  // its number. All are blocked meanwhile.
  virtual Status RequeueInFront(int signal) = 0;
};

}  // namespace ssi

#endif  // SSI_HOME_CALLS_SIGNALLED_STAND_IN_H_
