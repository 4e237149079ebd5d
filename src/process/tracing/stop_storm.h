#ifndef SSI_PROCESS_TRACING_STOP_STORM_H_
#define SSI_PROCESS_TRACING_STOP_STORM_H_

#include <vector>

#include "base/ids.h"
#include "process/signals/signal_order.h"
#include "process/tracing/tracee.h"

namespace ssi {

// Gets a traced thread on to its next instruction although its process is
// stopped and continued without a pause.
//
// Each SIGCONT is one more trap for a seized thread, also while it is in a trap
// (kernel/signal.c: prepare_signal, ptrace_trap_notify), and it does not return
// to its program with one to come. Who sends them in a tight loop is always
// faster than two processes that take turns. So the sender is held for the
// moment, by ptrace, which it does not notice; it may be any process. One that
// may not be traced goes on, and the wait lasts as long as luck has it.
//
// Owner:   on the stack of whoever waits for the thread, for one wait.
// Threads: the tracer's.
class StopStorm {
 public:
  StopStorm() = default;
  ~StopStorm();
  StopStorm(const StopStorm&) = delete;
  StopStorm& operator=(const StopStorm&) = delete;
  StopStorm(StopStorm&&) = delete;
  StopStorm& operator=(StopStorm&&) = delete;

  // In each stop that is not the one waited for, before it goes on.
  void OnStop(const Tracee& tracee);

 private:
  void HoldSenders(const SignalList& signals);

  int stops_ = 0;
  std::vector<Tracee> held_;
};

}  // namespace ssi

#endif  // SSI_PROCESS_TRACING_STOP_STORM_H_
