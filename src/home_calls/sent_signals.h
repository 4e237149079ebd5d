#ifndef SSI_HOME_CALLS_SENT_SIGNALS_H_
#define SSI_HOME_CALLS_SENT_SIGNALS_H_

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

// Whom a call sends a signal to, if it sends one. A process or thread of 0
// stands for any.
std::optional<Task> ReceiverOf(const supervisor::LaidOutCall& call);

// Calls of a process away that queue a signal for a single thread: where that
// is one of its own, nobody could tell later from which queue it was taken
// (signal_origins.h).
//
// Owner:   the call server of a thread, one call at a time.
// Threads: the loop's.
class SentSignals {
 public:
  // A call is about to queue it; in the end it may not have been `queued`.
  using Tell = std::function<void(const SignalToThread& signal, bool queued)>;

  // `caller`: the thread.
  SentSignals(HostPid caller, Tell tell)
      : caller_(caller), tell_(std::move(tell)) {}

  // The call is about to be made, with its buffers in `window`.
  void Before(const supervisor::LaidOutCall& call,
              std::span<const std::byte> window);
  void After(std::int64_t result);

 private:
  HostPid caller_;
  Tell tell_;
  std::optional<SignalToThread> signal_;  // of the call under way
};

}  // namespace ssi

#endif  // SSI_HOME_CALLS_SENT_SIGNALS_H_
