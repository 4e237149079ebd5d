// Determines whether a stand-in's signal came from the thread's queue or the
// process-wide one. The siginfo shows this for tgkill(2), but
// pthread_sigqueue(3) looks like sigqueue(3), so such signals are recorded when
// sent. HomeSignals queries it at delivery.
#ifndef SSI_DEPUTY_CALLS_SIGNAL_ORIGINS_H_
#define SSI_DEPUTY_CALLS_SIGNAL_ORIGINS_H_

#include <signal.h>

#include <map>

#include "base/ids.h"
#include "process/signals/signal_order.h"

namespace ssi {

// Signals whose sending is not observed count as process-directed: SIGIO for a
// thread (F_SETOWN_EX), and rt_tgsigqueueinfo(2) from another process.
//
// Owner:   HomeThreads.
// Threads: tracer thread only.
class SignalOrigins {
 public:
  // Records a signal that is, or is about to be, queued for one thread.
  void Note(const Task& to, const siginfo_t& info);
  // Undoes Note().
  void NotQueued(const Task& to, const siginfo_t& info);
  // Call when `by` dequeues a signal. Returns whether it was thread-directed.
  bool Taken(const Task& by, const siginfo_t& info);
  void Forget(HostPid thread) { noted_.erase(thread); }

 private:
  bool Remove(HostPid thread, const siginfo_t& info);

  std::map<HostPid, SignalList> noted_;
};

// Whether a POSIX timer of the process signals one of its threads
// (SIGEV_THREAD_ID), by /proc/PID/timers (proc_pid_timers(5)).
bool TimerSignalsThread(HostPid process, int timer);

}  // namespace ssi

#endif  // SSI_DEPUTY_CALLS_SIGNAL_ORIGINS_H_
