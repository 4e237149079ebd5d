// Guest: captures the process's state for a migration.
#include <sys/syscall.h>

#include "process/kernel.h"
#include "process/time/cpu_time.h"
#include "remote/guest/guest.h"

namespace ssi {

// Runs a thread from its seccomp stop to a stop in the signal path right after
// the syscall. A syscall that would block is interrupted.
Result<Registers> Guest::RunToStop(GuestTask& task) {
  const Tracee& tracee = task.thread.tracee();
  SSI_TRY(tracee.Interrupt());
  SSI_TRY(tracee.Continue());
  for (;;) {
    SSI_ASSIGN(Stop stop, tracee.Wait());
    if (stop.Dead()) {
      return Fail(ErrorCode::kGone, "the process died");
    }
    if (stop.kind == Stop::Kind::kInterrupted) {
      break;
    }
    SSI_TRY(tracee.Continue(stop.kind == Stop::Kind::kSignal ? stop.value : 0));
  }
  task.in_seccomp_stop = false;
  task.thread.LeftCall();
  return tracee.GetRegisters();
}

// Moves a thread from its seccomp stop into the signal path without executing
// the syscall, and rewinds it to the syscall instruction.
Status Guest::LeaveSeccompStop(GuestTask& task) {
  const Tracee& tracee = task.thread.tracee();
  SSI_ASSIGN(auto registers, tracee.GetRegisters());
  std::uint64_t nr = registers.call_number();
  registers.SkipCall(0);
  SSI_TRY(tracee.SetRegisters(registers));
  SSI_ASSIGN(registers, RunToStop(task));
  registers.RewindCall(nr);
  return tracee.SetRegisters(registers);
}

Result<CapturedProcess> Guest::Capture() {
  for (auto& [here, task] : tasks_) {
    if (task->in_seccomp_stop) {
      SSI_TRY(LeaveSeccompStop(*task));
    }
  }
  files_.fast_path().Undo();
  ProcessImage known = tracked_image_;
  known.areas.clear();
  known.actions = signal_state_.actions();  // as set here
  known.shared_files = files_.Describe();
  SSI_ASSIGN(CpuTime here, CpuTimeOf(body_->pid()));
  SSI_ASSIGN(auto captured, body_->Capture(std::move(known)));
  captured.image.cpu_elsewhere = tracked_image_.cpu_elsewhere + here;
  captured.image.peak_rss = PeakRss();
  TakePending(captured);
  captured.image.clock_floor = {places_.clock.Monotonic() + shift_.monotonic,
                                places_.clock.Boot() + shift_.boot};
  captured.image.coarse_floor = MonotonicCoarse() + shift_.monotonic;
  return captured;
}

// A thread can also be stopped while entering restart_syscall. On the next node
// it must resume as if the original wait had just been interrupted.
std::optional<PendingCall> Guest::PendingOf(GuestTask& task,
                                            Registers& registers) {
  Registers waits = registers;
  if (registers.InCall() && registers.call_number() == SYS_restart_syscall &&
      IsRestart(registers.result())) {
    waits.SetInterrupted(SYS_restart_syscall, kRestartBlock);
  } else if (registers.AboutToRestart(SYS_restart_syscall)) {
    waits.UndoRestart(kRestartBlock);
  }
  auto pending = task.calls.PendingOf(waits);
  if (pending) {
    registers = waits;
    registers.SetInterrupted(pending->number, kRestartBlock);
  }
  return pending;
}

// Adds the thread state that only the supervisor has: interrupted syscalls with
// their remaining time, and undelivered signals. The local copies are kept.
void Guest::TakePending(CapturedProcess& captured) {
  for (auto& thread : captured.image.threads) {
    auto* task = FindTask(thread.tid);
    if (task == nullptr) {
      continue;  // the thread has exited
    }
    thread.undelivered = task->away_signals.Undelivered();
    thread.cpu_elsewhere = task->calls.UsedByThread();
    if (auto cut = task->calls.PartialTransferOf(thread.registers)) {
      thread.pending = cut;
      continue;
    }
    thread.pending = PendingOf(*task, thread.registers);
    task->calls.SetPending(thread.pending);
    if (!thread.pending &&
        thread.registers.AboutToRestart(SYS_restart_syscall)) {
      thread.registers.UndoRestart(kRestartBlock);
    }
    if (thread.registers.InCall() &&
        thread.registers.result() == kRestartBlock && !thread.pending) {
      // The only wait that bypasses the supervisor is FUTEX_WAIT_BITSET. Its
      // deadline is absolute, so it can simply restart on any node.
      thread.registers.SetInterrupted(SYS_futex, kRestartNoHand);
    }
  }
}

}  // namespace ssi
