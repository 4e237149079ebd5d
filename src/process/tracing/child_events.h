// Finds the ptrace stops and exits of this thread's children and tracees, at a
// cost that does not depend on their number. Used by both supervisors.
#ifndef SSI_PROCESS_TRACING_CHILD_EVENTS_H_
#define SSI_PROCESS_TRACING_CHILD_EVENTS_H_

#include <sys/signalfd.h>

#include <functional>

#include "base/ids.h"
#include "base/loop.h"
#include "process/tracing/wait_status.h"

namespace ssi {

// A SIGCHLD names one thread, but absorbs those that are raised while it is
// pending. So there are three ways to an event, from cheap to complete:
//
// 1. ask the named thread, and those that were last resumed or interrupted;
// 2. sweep with waitid(P_ALL), for which the kernel visits every tracee;
// 3. if an event that nobody consumes hides the others, call `poll_all`.
//
// Each SIGCHLD is followed by a complete search. Once that is expensive, it is
// delayed so that it takes a fixed share of the time.
//
// A SharedTracer gets each event first.
//
// Threads: tracer thread only.
class ChildEvents {
 public:
  struct Event {
    HostPid process{};
    HostPid thread{};
    Stop stop;
  };
  struct Hooks {
    // The event is still pending, and is repeated until it is consumed.
    std::function<void(const Event&)> on_event;
    // Must wait for each known thread by its tid.
    std::function<void()> poll_all;
    // Called at the end of each search, even one that found nothing.
    std::function<void()> polled;
  };

  ChildEvents(Loop& loop, Hooks hooks)
      : hooks_(std::move(hooks)), timer_(loop) {}

  void OnSignal(const signalfd_siginfo& signal);
  // Searches as after a SIGCHLD that names no thread.
  void Poll();

  // A hint that `thread` is likely to stop soon.
  static void Expect(HostPid thread);

 private:
  void PollExpected();
  // These return false if events may be left.
  bool Sweep();
  bool PollAll();
  void Deliver(HostPid thread, const Stop& stop);
  HostPid FindProcess(HostPid thread);

  Hooks hooks_;
  SystemClock clock_;
  Nanos next_sweep_{};
  Nanos next_full_poll_{};
  HostPid last_process_{};
  Timer timer_;  // runs while a search is owed
};

}  // namespace ssi

#endif  // SSI_PROCESS_TRACING_CHILD_EVENTS_H_
