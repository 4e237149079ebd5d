// Tracks which threads of a process that runs at home are still attached with
// ptrace(2), and why: an aborted freeze, or an interrupted wait or transfer.
// Kept by the deputy, and updated by Freeze() and StandIn::Detach.
#ifndef SSI_DEPUTY_STAND_IN_TRACED_AT_HOME_H_
#define SSI_DEPUTY_STAND_IN_TRACED_AT_HOME_H_

#include <map>
#include <optional>
#include <set>

#include "base/ids.h"
#include "process/image.h"
#include "process/tracing/registers.h"
#include "process/tracing/tracee.h"
#include "supervisor/waits/held_transfer.h"
#include "supervisor/waits/held_wait.h"

namespace ssi {

// Threads not listed here are untraced.
struct TracedAtHome {
  std::optional<HostPid> stopped;  // in a ptrace stop, without a signal
  std::set<HostPid> running;       // traced, e.g. after an aborted freeze
  // The syscalls for which some of the running threads are traced:
  std::map<HostPid, HeldWait> waits;
  std::map<HostPid, HeldTransfer> transfers;

  [[nodiscard]] bool Holds(HostPid thread) const {
    return waits.contains(thread) || transfers.contains(thread);
  }
  // If the stopped thread was in an interrupted wait or transfer, resumes it
  // and traces it until that completes. Otherwise returns false and leaves it
  // stopped.
  bool Hold(const Tracee& thread, const std::optional<WaitDeadline>& wait,
            const Registers& registers);
  // Like Hold(), for a thread about to enter syscall `nr`. Applies to
  // syscalls that an ignored signal would end only because the thread is
  // traced. For others, returns false and leaves the thread stopped.
  bool HoldFromStart(HostPid process, const Tracee& thread, int nr, Nanos now);
  // Takes over a running thread, with its wait or transfer.
  void TakeRunning(TracedAtHome& from, HostPid thread);
  // Call when the thread's syscall has completed.
  void Release(HostPid thread);
  // Call when the thread has exited.
  void Forget(HostPid thread);
};

}  // namespace ssi

#endif  // SSI_DEPUTY_STAND_IN_TRACED_AT_HOME_H_
