// Turns the signals that a batch receives into requests to cancel, kill,
// suspend or notify its tasks.
#ifndef SSI_TASKS_BATCH_USER_SIGNALS_H_
#define SSI_TASKS_BATCH_USER_SIGNALS_H_

#include <functional>
#include <memory>
#include <optional>

#include "base/clock.h"
#include "base/loop.h"

namespace ssi::batch {

// True under nohup, or in the background of a script.
bool IsSignalIgnored(int signal);
// Stops or ends this process as the blocked `signal` would by default.
void TakeDefaultAction(int signal);

// Owner:   Batch.
// Threads: event loop thread only.
class UserSignals {
 public:
  struct Hooks {
    std::function<void(int signal)> cancel;   // SIGKILL from the second time on
    std::function<void(int signal)> suspend;  // SIGSTOP, then SIGCONT
    std::function<void(int signal)> notify;
  };

  // Receives only the signals that are blocked.
  Status Listen(Loop& loop, Hooks hooks);

 private:
  void OnSignal(int signal);

  Hooks hooks_;
  std::unique_ptr<SignalSource> source_;
  std::optional<Nanos> cancelled_at_;
};

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_USER_SIGNALS_H_
