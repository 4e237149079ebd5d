// Emulates relative nanosleep(2) and clock_nanosleep(2) for a guest thread with
// an event loop timer, including the rest of a sleep that began on another
// node. Called by AwayCalls.
#ifndef SSI_REMOTE_CALLS_SLEEPER_H_
#define SSI_REMOTE_CALLS_SLEEPER_H_

#include <functional>
#include <optional>

#include "base/clock.h"
#include "base/loop.h"
#include "process/image.h"
#include "supervisor/process_memory.h"

namespace ssi {

// Reads a timespec from a thread. Returns nullopt if the kernel would reject
// it.
std::optional<Nanos> ReadTimeout(HostPid thread, RemoteAddr at);

// The thread waits in its seccomp notification, so the sleep can be interrupted
// at any moment with the remaining time known exactly.
//
// Owner:   GuestTask.
// Threads: event loop thread only.
class Sleeper {
 public:
  using Finish = std::function<void(std::int64_t result)>;

  Sleeper(Loop& loop, const Clock& clock, HostPid guest)
      : timer_(loop), clock_(clock), guest_(guest) {}

  // Starts the sleep. Returns false if the kernel must handle the syscall: a
  // bad argument, an absolute time, or a per-process clock.
  bool Begin(int nr, const CallArgs& args, Finish finish);
  // Resumes a sleep that a migration interrupted.
  void GoOn(const PendingCall& pending, Finish finish);

  [[nodiscard]] bool Sleeping() const { return static_cast<bool>(finish_); }
  enum class InterruptedBy : std::uint8_t { kSignal, kRuntime };
  // Ends the sleep early. Writes the remaining time to the guest, and finishes
  // with the restart code that the kernel would use.
  void Interrupt(InterruptedBy by = InterruptedBy::kRuntime);
  // After Interrupt(), returns the syscall with its remaining time.
  [[nodiscard]] std::optional<PendingCall> TakePending();

 private:
  void Start(Nanos left, Finish finish);
  [[nodiscard]] bool WriteRemaining(Nanos left);

  Timer timer_;
  const Clock& clock_;
  HostPid guest_;
  PendingCall call_;
  Nanos end_{};
  Finish finish_;
  std::optional<PendingCall> pending_;
};

}  // namespace ssi

#endif  // SSI_REMOTE_CALLS_SLEEPER_H_
