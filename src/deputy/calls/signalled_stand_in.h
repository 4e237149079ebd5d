// Interface to the ptrace operations that HomeSignals needs on a stand-in
// thread, so that tests can substitute a fake. TracedStandIn is the real
// implementation.
#ifndef SSI_DEPUTY_CALLS_SIGNALLED_STAND_IN_H_
#define SSI_DEPUTY_CALLS_SIGNALLED_STAND_IN_H_

#include <signal.h>

#include <cstdint>
#include <optional>

#include "base/ids.h"
#include "base/result.h"
#include "process/signals/signal_queues.h"
#include "process/tracing/registers.h"

namespace ssi {

// The methods mirror those in process/tracing/tracee.h. They fail with kGone if
// the thread is dying.
class SignalledStandIn {
 public:
  virtual ~SignalledStandIn() = default;

  // ---- in any state ----
  [[nodiscard]] virtual HostPid tid() const = 0;
  [[nodiscard]] virtual std::optional<SignalQueues> Queues() const = 0;
  virtual Status Interrupt() = 0;
  // Resends a SIGSTOP that was suppressed earlier.
  virtual void StopAgain() = 0;

  // ---- in a ptrace stop ----
  [[nodiscard]] virtual Result<Registers> GetRegisters() const = 0;
  virtual Status SetRegisters(const Registers& registers) = 0;
  [[nodiscard]] virtual Result<siginfo_t> GetSignalInfo() const = 0;
  virtual Status SetSignalInfo(const siginfo_t& info) = 0;
  virtual Status SetSignalMask(std::uint64_t mask) = 0;
  virtual Status Listen() = 0;
  // Resumes the thread and delivers `signal` (0: none).
  virtual Status Continue(int signal) = 0;
  // Like Continue(), but stops at the next syscall entry or exit.
  virtual Status StepToSyscall(int signal) = 0;
  // In the delivery stop of a real-time signal: requeues it ahead of others
  // with the same number. All signals are blocked meanwhile.
  virtual Status RequeueInFront(int signal) = 0;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_CALLS_SIGNALLED_STAND_IN_H_
