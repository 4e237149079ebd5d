// Per-thread state of a stand-in: the ptrace handle, saved registers and agent
// window. Also carries an interrupted syscall across a migration, including its
// restart block (restart_syscall(2)). Used by StandIn and HomeThread.
#ifndef SSI_DEPUTY_STAND_IN_STAND_IN_THREAD_H_
#define SSI_DEPUTY_STAND_IN_STAND_IN_THREAD_H_

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "process/image.h"
#include "process/tracing/agent_window.h"
#include "process/tracing/injector.h"
#include "process/tracing/tracee.h"
#include "supervisor/waits/held_wait.h"

namespace ssi {

// Owner:   StandIn.
// Threads: tracer thread only.
struct StandInThread {
  explicit StandInThread(HostPid tid) : tracee(tid) {}

  [[nodiscard]] HostPid tid() const { return tracee.pid(); }

  // Saves the frozen thread's state, and marks a syscall that the freeze
  // interrupted for restart.
  Status Capture();
  // Returns the state to send to the target. `alone`: no other thread can wake
  // it.
  [[nodiscard]] ThreadImage Leaving(bool alone) const;
  // Returns the syscall that restart_syscall will continue, if any.
  [[nodiscard]] std::optional<PendingCall> WaitingCall() const;
  // Recreates the restart block of a syscall that was interrupted remotely. It
  // is injected with the remaining time and the original pointers, and
  // interrupted at once, so that the kernel continues it exactly as after a
  // signal.
  Status MakeRestartBlock(Injector& injector);
  // Fallback: restarts the syscall from scratch, and records its deadline.
  void RestartFromScratch();

  Tracee tracee;
  ThreadImage image;
  AgentWindow* window = nullptr;  // in one of the stand-in's agent sites
  std::size_t site = 0;
  // Thread-directed signals that were pending at the freeze.
  std::vector<siginfo_t> queued;
  // A timed wait that restart_syscall cannot continue, interrupted by the
  // freeze or by the return home.
  std::optional<WaitDeadline> wait;
  // The thread's wchan, if it was in restart_syscall.
  std::string restart_wchan;
  // The buffer of the syscall that restart_syscall continues, e.g. the pollfds.
  std::optional<MemoryRun> wait_memory;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_STAND_IN_STAND_IN_THREAD_H_
