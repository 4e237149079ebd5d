// CallTracer: hiding that ignored signals and PTRACE_INTERRUPT wake a traced
// thread, which ends some calls early.
#include <sys/stat.h>
#include <sys/syscall.h>

#include "process/procfs/proc_files.h"
#include "process/procfs/threads.h"
#include "process/signals/signal_queues.h"
#include "supervisor/tracer/call_tracer.h"
#include "supervisor/waits/interrupted_calls.h"
#include "supervisor/waits/timeouts.h"
#include "supervisor/waits/transfer_trampoline.h"

namespace ssi {

namespace {

// The directory has two links, and one for each thread.
bool HasSiblings(HostPid thread) {
  struct stat tasks {};
  return ::stat(ProcPath(thread, "task").c_str(), &tasks) != 0 ||
         tasks.st_nlink != 3;
}

}  // namespace

void CallTracer::BeginTrappedWait(Thread& thread, std::uint64_t nr,
                                  const CallArgs& args) {
  thread.last_wait = SeenWait{nr, args, SystemClock().Monotonic(), true};
  if (!thread.loan && HasSiblings(thread.tracee.pid())) {
    thread.state = State::kWaiting;
  }
}

// Another thread may take the signal that woke this one, which would then
// return without a stop in which its call can be restarted.
void CallTracer::EndTrappedWait(Thread& thread, const Stop& stop) {
  thread.state = State::kRunning;
  if (stop.kind == Stop::Kind::kSyscall && !thread.loan &&
      thread.tracee.GetRegisters().value_or(Registers()).result() == -EINTR) {
    (void)thread.tracee.Interrupt();
  }
}

void CallTracer::HideWakeUp(Thread& thread, int& signal) {
  const HostPid tid = thread.tracee.pid();
  const Registers registers =
      thread.tracee.GetRegisters().value_or(Registers());
  const std::uint64_t nr = registers.call_number();
  // The kernel continues such a call, but no longer shows its number.
  if (registers.InCall() && registers.result() == kRestartBlock &&
      nr != SYS_restart_syscall) {
    thread.last_wait =
        SeenWait{nr, registers.args(), SystemClock().Monotonic()};
  }
  const auto cut = FindPartialTransfer(tid, registers);
  if (!cut && !WasInterruptedByStop(tid, registers)) {
    return;
  }
  const auto queues = ReadSignalQueues(tid);
  if (!queues || queues->AnyNative() ||
      (signal != 0 && !queues->Ignores(signal))) {
    return;
  }
  signal = 0;
  if (cut) {
    (void)ContinueInTrampoline(thread.tracee, *cut);
    // A group-stop may have begun meanwhile. If the result stays short, as with
    // O_NONBLOCK, another stop would lead here again.
    if (thread.tracee.GetRegisters().value_or(registers).ip() !=
        registers.ip()) {
      (void)thread.tracee.Interrupt();
    }
    return;
  }
  (void)RestartIfInterrupted(thread.tracee);
  if (registers.result() == -EINTR) {
    KeepDeadline(thread, nr, registers.args());
  }
}

// The timeout of a call that is not trapped begins again, but only once.
// A wait without one is held too, so that a group-stop still ends it.
void CallTracer::KeepDeadline(Thread& thread, std::uint64_t nr,
                              const CallArgs& args) {
  const HostPid tid = thread.tracee.pid();
  const auto limit = waits::UnpreservedTimeout(ProcessOf(tid), tid,
                                               static_cast<int>(nr), args);
  const auto& seen = thread.last_wait;
  const Nanos since =
      seen && seen->nr == nr && seen->args == args && seen->is_trapped
          ? seen->since
          : SystemClock().Monotonic();
  const Nanos timeout =
      std::min<Nanos>(limit.value_or(Nanos::max()), std::chrono::years(100));
  thread.wait.emplace(WaitDeadline{{nr, args, timeout}, since + timeout});
  deadlines_.emplace(since + timeout, tid);
}

void CallTracer::ForgetDeadline(Thread& thread) {
  if (const auto wait = std::exchange(thread.wait, std::nullopt)) {
    deadlines_.erase({wait->left().end, thread.tracee.pid()});
  }
}

Nanos CallTracer::EndExpiredWaits() {
  for (; !deadlines_.empty(); deadlines_.erase(deadlines_.begin())) {
    const auto [end, tid] = *deadlines_.begin();
    if (const Nanos now = SystemClock().Monotonic(); end > now) {
      return end - now;
    }
    if (Thread* thread = Find(tid);
        thread != nullptr && thread->wait && thread->wait->left().end == end) {
      thread->wait->Interrupt(thread->tracee);
    }
  }
  return Nanos::max();
}

std::optional<SharedTracer::SeenWait> CallTracer::LastWaitOf(
    HostPid thread) const {
  const auto found = threads_.find(thread);
  return found == threads_.end() ? std::nullopt : found->second.last_wait;
}

}  // namespace ssi
