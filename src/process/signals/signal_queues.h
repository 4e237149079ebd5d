// Reads a thread's pending, blocked, ignored and caught signal sets from
// /proc/TID/status, without stopping it. Used by the signal and tracing code.
#ifndef SSI_PROCESS_SIGNALS_SIGNAL_QUEUES_H_
#define SSI_PROCESS_SIGNALS_SIGNAL_QUEUES_H_

#include <signal.h>

#include <cstdint>
#include <optional>

#include "base/ids.h"
#include "process/kernel.h"

namespace ssi {

struct SignalQueues {
  std::uint64_t pending = 0;  // in the thread's queue or the process's
  // The current mask. During a syscall with a temporary mask this is that mask,
  // whereas PTRACE_GETSIGMASK returns the one to be restored.
  std::uint64_t blocked = 0;
  // Normally discarded when sent, but queued for a traced thread.
  std::uint64_t ignored = 0;
  std::uint64_t caught = 0;  // by a handler

  [[nodiscard]] bool IsPending(int signal) const {
    return (pending & SignalBit(signal)) != 0;
  }
  [[nodiscard]] bool AnyDeliverable() const {
    return (pending & ~blocked) != 0;
  }
  // Returns true if a deliverable signal would also be pending without a
  // tracer.
  [[nodiscard]] bool AnyNative() const {
    return (pending & ~blocked & ~ignored) != 0;
  }
  [[nodiscard]] bool Ignores(int signal) const {
    return (ignored & SignalBit(signal)) != 0;
  }
  // Returns true if a pending signal not in `mask` will kill the process by its
  // default action, or is one that users and batch systems send to request
  // termination, even if it has a handler.
  [[nodiscard]] bool AnyTerminating(std::uint64_t mask) const {
    constexpr std::uint64_t kAsking = SignalBit(SIGHUP) | SignalBit(SIGINT) |
                                      SignalBit(SIGQUIT) | SignalBit(SIGTERM) |
                                      SignalBit(SIGXCPU);
    constexpr std::uint64_t kStopping = SignalBit(SIGSTOP) |
                                        SignalBit(SIGTSTP) |
                                        SignalBit(SIGTTIN) | SignalBit(SIGTTOU);
    return (pending & ~mask & ~ignored & (kAsking | ~(caught | kStopping))) !=
           0;
  }
  // Returns true if a synchronous fault signal is deliverable.
  [[nodiscard]] bool AnyFault() const {
    constexpr std::uint64_t kFaults = SignalBit(SIGSEGV) | SignalBit(SIGBUS) |
                                      SignalBit(SIGILL) | SignalBit(SIGTRAP) |
                                      SignalBit(SIGFPE) | SignalBit(SIGSYS);
    return (pending & ~blocked & kFaults) != 0;
  }
};

// Returns nullopt if the thread is gone.
std::optional<SignalQueues> ReadSignalQueues(HostPid thread);
// Returns true if `signal` would be discarded without a tracer; false if the
// thread is gone.
bool Ignores(HostPid thread, int signal);

}  // namespace ssi

#endif  // SSI_PROCESS_SIGNALS_SIGNAL_QUEUES_H_
