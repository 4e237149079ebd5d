#include "deputy/stand_in/traced_at_home.h"

#include "deputy/stand_in/trace_options.h"
#include "process/procfs/threads.h"
#include "supervisor/call_table.h"
#include "supervisor/waits/interrupted_calls.h"
#include "supervisor/waits/timeouts.h"

namespace ssi {

namespace {

// A waiting thread is unmodified, so it can survive its tracer. It gets an exit
// stop like a stand-in, but only if it is the sole thread: others run untraced,
// and their exits would go unseen.
void TraceForWait(const Tracee& thread) {
  const HostPid tid = thread.pid();
  auto threads = ThreadsOf(ProcessOf(tid));
  const bool alone = threads && threads->size() == 1;
  (void)thread.SetOptions(
      (kHomeOptions & ~static_cast<unsigned long>(PTRACE_O_EXITKILL)) |
      (alone ? kStopBeforeExit : 0));
}

}  // namespace

// If Begin() fails, the thread is dying.
bool TracedAtHome::Hold(const Tracee& thread,
                        const std::optional<WaitDeadline>& wait,
                        const Registers& registers) {
  HostPid tid = thread.pid();
  if (wait && wait->WillRestart(registers)) {
    running.insert(tid);
    TraceForWait(thread);
    (void)waits.emplace(tid, *wait).first->second.Begin(thread);
    return true;
  }
  auto cut = FindPartialTransfer(tid, registers);
  if (!cut) {
    return false;
  }
  HeldTransfer transfer(*cut);
  auto begun = transfer.Begin(thread);
  if (begun && !*begun) {
    return false;
  }
  running.insert(tid);
  transfers.emplace(tid, transfer);
  return true;
}

bool TracedAtHome::HoldFromStart(HostPid process, const Tracee& thread, int nr,
                                 Nanos now) {
  constexpr Nanos kForEver = std::chrono::years(100);
  const auto* row = supervisor::FindCall(nr);
  auto registers = thread.GetRegisters();
  if (row == nullptr || !row->Has(supervisor::kEintrAtFreeze) || !registers) {
    return false;
  }
  CallArgs args = registers->args();
  HostPid tid = thread.pid();
  Nanos limit =
      waits::UnpreservedTimeout(process, tid, nr, args).value_or(kForEver);
  PendingCall call{static_cast<std::uint64_t>(nr), args, limit};
  running.insert(tid);
  TraceForWait(thread);
  (void)waits.emplace(tid, WaitDeadline{call, now + limit})
      .first->second.Begin(thread);
  return true;
}

void TracedAtHome::TakeRunning(TracedAtHome& from, HostPid thread) {
  running.insert(thread);
  waits.insert(from.waits.extract(thread));
  transfers.insert(from.transfers.extract(thread));
}

void TracedAtHome::Release(HostPid thread) {
  waits.erase(thread);
  transfers.erase(thread);
}

void TracedAtHome::Forget(HostPid thread) {
  running.erase(thread);
  Release(thread);
}

}  // namespace ssi
