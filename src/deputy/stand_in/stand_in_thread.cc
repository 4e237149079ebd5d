#include "deputy/stand_in/stand_in_thread.h"

#include <sys/syscall.h>
#include <time.h>

#include <cstring>

#include "process/capture.h"
#include "process/signals/signal_order.h"
#include "process/time/clock_offsets.h"
#include "supervisor/waits/interrupted_calls.h"
#include "supervisor/waits/restarted_call.h"
#include "supervisor/waits/timeouts.h"

namespace ssi {

namespace {

// Returns the buffer of an interrupted syscall that the stand-in will finish
// with restart_syscall. Only these four have a restart block.
std::optional<MemoryRun> MemoryOfRestart(const Registers& registers) {
  constexpr std::uint64_t kTimespec = 16;
  constexpr std::uint64_t kPollFd = 8;
  auto args = registers.args();
  switch (registers.call_number()) {
    case SYS_poll:
      return MemoryRun{args[0], args[1] * kPollFd};
    case SYS_nanosleep:
      return MemoryRun{args[1], kTimespec};
    case SYS_clock_nanosleep:
      return MemoryRun{args[3], kTimespec};
    case SYS_futex:
      return MemoryRun{args[0], sizeof(std::uint32_t)};
    default:
      return std::nullopt;
  }
}

}  // namespace

Status StandInThread::Capture() {
  SSI_ASSIGN(image, CaptureThread(tracee, HomePid{Raw(tid())}));
  SSI_ASSIGN(queued, PeekOwnQueue(tid()));
  waits::RestoreOriginalCall(image.registers, restart_wchan);
  if (WasInterruptedByStop(tid(), image.registers)) {
    image.registers.SetInterrupted(image.registers.call_number(),
                                   kRestartNoHand);
  }
  image.pending = WaitingCall();
  wait_memory.reset();
  if (image.pending) {
    auto memory = MemoryOfRestart(image.registers);
    if (memory && memory->address != 0 && memory->size != 0) {
      wait_memory = memory;
    }
  }
  return {};
}

// A futex wait continues remotely, with the threads that may wake it. A wait
// with an absolute deadline is restarted unchanged. If the kernel does not keep
// a syscall's remaining time and it is unknown, the full timeout starts again.
ThreadImage StandInThread::Leaving(bool alone) const {
  ThreadImage leaving = image;
  if (auto cut = FindPartialTransfer(tid(), image.registers)) {
    leaving.pending = cut;
    return leaving;
  }
  const Nanos now = SystemClock().Monotonic();
  if (wait && wait->WillRestart(image.registers)) {
    leaving.pending = wait->At(now);
    leaving.registers.SetInterrupted(wait->call.number, kRestartBlock);
    return leaving;
  }
  if (!leaving.pending || leaving.pending->number != SYS_futex) {
    return leaving;
  }
  const CallArgs& args = leaving.pending->args;
  if (!waits::IsFutexWait(args)) {
    leaving.pending.reset();
  } else if (alone) {
    return leaving;
  } else if (wait && wait->call.number == SYS_futex &&
             wait->call.args == args) {
    leaving.pending = wait->At(now);
  } else {
    auto limit = waits::TimeLeft(SYS_futex, args, tid());
    leaving.pending->left = limit.value_or(leaving.pending->left);
  }
  leaving.registers.SetInterrupted(SYS_futex, kRestartNoHand);
  return leaving;
}

std::optional<PendingCall> StandInThread::WaitingCall() const {
  const Registers& registers = image.registers;
  if (!registers.InCall() || registers.result() != kRestartBlock) {
    return std::nullopt;
  }
  // Only the task's restart block has the remaining time.
  return PendingCall{registers.call_number(), registers.args(),
                     std::chrono::nanoseconds(-1)};
}

void StandInThread::RestartFromScratch() {
  wait = WaitDeadline{*image.pending,
                      SystemClock().Monotonic() + image.pending->left};
  image.registers.SetInterrupted(image.pending->number, kRestartNoHand);
}

Status StandInThread::MakeRestartBlock(Injector& injector) {
  const PendingCall& pending = *image.pending;
  const auto nr = static_cast<int>(pending.number);
  const waits::Timeout* timeout = waits::TimeoutOf(nr);
  if (timeout == nullptr || !timeout->has_restart_block) {
    RestartFromScratch();
    return {};
  }
  const timespec time = InTimespec(pending.left);
  std::memcpy(window->data().data(), &time, sizeof time);
  SSI_ASSIGN(
      std::int64_t result,
      injector.CallAndInterrupt(
          pending.number, waits::WithTimeLeft(nr, pending.args, pending.left,
                                              window->remote_data())));
  if (result == kRestartBlock) {
    image.registers.SetInterrupted(pending.number, kRestartBlock);
  } else {
    image.registers.FinishCall(result);
  }
  return {};
}

}  // namespace ssi
