// Freezes a process at home before a migration: stops all its threads with
// PTRACE_SEIZE and PTRACE_INTERRUPT, and records the waits that this
// interrupts. Called by StandIn::Freeze.
#ifndef SSI_DEPUTY_STAND_IN_FREEZE_H_
#define SSI_DEPUTY_STAND_IN_FREEZE_H_

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "deputy/stand_in/traced_at_home.h"
#include "supervisor/waits/held_wait.h"

namespace ssi {

struct FrozenThread {
  HostPid tid{};
  // The timed wait that the thread slept in, if known.
  std::optional<WaitDeadline> wait;
  // Its wchan, if it was in restart_syscall(2); see
  // supervisor/waits/restarted_call.h.
  std::string restart_wchan;
};

struct Frozen {
  std::vector<FrozenThread> threads;  // in interrupt stops, without a signal
  // The thread group leader has exited, and is not in `threads`.
  bool leader_exited = false;
};

// Stops all threads of a process. `found` lists those that are already traced.
//
// Fails with kRetry, naming the thread and its syscall, if one does not stop
// within `limit` (migration::kStarvedLimit while it waits for a CPU). The
// threads in `found.running` are then still traced, and must be detached at
// their next stop. Interrupted syscalls are restarted, those in `found.waits`
// with their remaining time. Fails with kDenied if the process is in a
// group-stop, and with kGone if it has exited.
//
// Threads: tracer thread only, which is blocked unless this runs on a Fiber.
Result<Frozen> Freeze(HostPid pid, TracedAtHome& found,
                      std::chrono::nanoseconds limit);

}  // namespace ssi

#endif  // SSI_DEPUTY_STAND_IN_FREEZE_H_
