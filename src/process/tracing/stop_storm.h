// Prevents a livelock when a tracee is flooded with SIGSTOP and SIGCONT, by
// briefly stopping the sender with PTRACE_SEIZE. Used by the wait loops of
// injector.cc, call_runner.cc and signal_requeue.cc.
#ifndef SSI_PROCESS_TRACING_STOP_STORM_H_
#define SSI_PROCESS_TRACING_STOP_STORM_H_

#include <vector>

#include "base/ids.h"
#include "process/signals/signal_order.h"
#include "process/tracing/tracee.h"

namespace ssi {

// Each SIGCONT schedules another trap for a seized thread, even during a trap
// (kernel/signal.c: prepare_signal, ptrace_trap_notify), and the thread does
// not return to user mode while one is pending. A sender in a tight loop always
// outruns a tracer and tracee that take turns. The sender, which may be any
// process, is therefore held with ptrace, which it does not notice. If it
// cannot be traced, the wait has no bound.
//
// Owner:   the waiting function, on its stack, for one wait.
// Threads: tracer thread only.
class StopStorm {
 public:
  StopStorm() = default;
  ~StopStorm();
  StopStorm(const StopStorm&) = delete;
  StopStorm& operator=(const StopStorm&) = delete;
  StopStorm(StopStorm&&) = delete;
  StopStorm& operator=(StopStorm&&) = delete;

  // Call at each stop other than the awaited one, before resuming the tracee.
  void OnStop(const Tracee& tracee);

 private:
  void HoldSenders(const SignalList& signals);

  int stops_ = 0;
  std::vector<Tracee> held_;
};

}  // namespace ssi

#endif  // SSI_PROCESS_TRACING_STOP_STORM_H_
