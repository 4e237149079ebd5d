// StandIn: disarming the CPU-time timers while the process is remote.
#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "deputy/stand_in/stand_in.h"
#include "process/signals/signal_queues.h"

namespace ssi {

// Disarming a POSIX timer discards its pending signal, so that is queued again.
Status StandIn::StopTimers() {
  std::vector<std::pair<StandInThread*, TimerLine>> queued;
  std::vector<CpuTimer> running;
  std::ranges::copy_if(
      cpu_timers_, std::back_inserter(running),
      [](const CpuTimer& timer) { return timer.left > Nanos(0); });
  for (const CpuTimer& timer : running) {
    const TimerLine& line = timer.line;
    auto* thread =
        line.to_thread != 0 ? Find(HostPid{line.to_thread}) : &first();
    if (timer.of == CpuTimer::Of::kPosix && thread != nullptr) {
      SSI_ASSIGN(bool waits, KernelHasQueued(*thread, line));
      if (waits) {
        queued.emplace_back(thread, line);
      }
    }
  }
  AgentRunner runner = RunnerOf(first());
  SSI_TRY(StopCpuTimers(runner, running));
  stop_pending_ |= runner.stop_pending();
  for (const auto& [thread, line] : queued) {
    AgentRunner own = RunnerOf(*thread);
    CallBatch batch(own);
    SSI_TRY(AddToQueue(batch, {pid_, thread->tid()}, TimerSignal(line, 0),
                       line.to_thread != 0));
    SSI_TRY(batch.Flush());
    stop_pending_ |= own.stop_pending();
  }
  return {};
}

Result<bool> StandIn::KernelHasQueued(StandInThread& thread,
                                      const TimerLine& timer) {
  auto queues = ReadSignalQueues(thread.tid());
  if (!queues || !queues->IsPending(timer.signal)) {
    return false;
  }
  SSI_TRY(StopAgent(thread.tracee, stop_pending_));
  auto queued = PeekQueued(thread.tid(), timer.signal);
  SSI_TRY(thread.tracee.Continue());
  SSI_TRY(queued);
  const SignalList& list =
      timer.to_thread != 0 ? queued->of_thread : queued->of_process;
  bool theirs = false;
  for (const siginfo_t& info : list) {
    if (info.si_code == SI_TIMER && info.si_timerid == timer.id) {
      if (IsMarked(info)) {
        return false;  // queued by ssi, so it survives
      }
      theirs = true;
    }
  }
  return theirs;
}

}  // namespace ssi
