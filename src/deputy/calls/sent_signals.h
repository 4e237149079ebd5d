// Decodes forwarded syscalls that send signals (kill(2), tgkill(2),
// rt_tgsigqueueinfo(2), pidfd_send_signal(2) and others) to find their target.
// Used by CallServer.
#ifndef SSI_DEPUTY_CALLS_SENT_SIGNALS_H_
#define SSI_DEPUTY_CALLS_SENT_SIGNALS_H_

#include <signal.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>

#include "base/ids.h"
#include "process/signals/signal_order.h"
#include "supervisor/args.h"

namespace ssi {

// A signal that a call queues for one thread of a process.
struct SignalToThread {
  HostPid process{};
  HostPid thread{};
  siginfo_t info{};
};

// Reports calls that queue a thread-directed signal with a caller-supplied
// siginfo. At delivery, that siginfo does not reveal which queue the signal
// came from (signal_origins.h).
//
// Owner:   CallServer; one call at a time.
// Threads: event loop thread only.
class SentSignals {
 public:
  // Called with `queued` true before the call, and again with false if it
  // failed.
  using Tell = std::function<void(const SignalToThread& signal, bool queued)>;

  // `caller` is the tid of the calling thread.
  SentSignals(HostPid caller, Tell tell)
      : caller_(caller), tell_(std::move(tell)) {}

  // Call before executing `call`, with its buffers in `window`.
  void Before(const supervisor::LaidOutCall& call,
              std::span<const std::byte> window);
  void After(std::int64_t result);
  // Returns the target if `call` sends a signal. As for kill(2), a negative pid
  // is a process group, or any process. A tid of 0 means any thread.
  [[nodiscard]] std::optional<Task> ReceiverOf(
      const supervisor::LaidOutCall& call) const;

 private:
  HostPid caller_;
  Tell tell_;
  std::optional<SignalToThread> signal_;  // of the current call
};

}  // namespace ssi

#endif  // SSI_DEPUTY_CALLS_SENT_SIGNALS_H_
