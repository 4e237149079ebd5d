// Dispatches the stops and exits of the home supervisor's children and tracees
// to their deputies, and reaps the job's processes.
#ifndef SSI_JOB_JOB_CHILDREN_H_
#define SSI_JOB_JOB_CHILDREN_H_

#include <functional>

#include "job/job_members.h"
#include "process/tracing/child_events.h"

namespace ssi {

// Owner:   HomeSupervisor.
// Threads: event loop thread only, which is the tracer.
class JobChildren {
 public:
  struct Hooks {
    // Events are left alone while this is true.
    std::function<bool()> is_ending;
    std::function<void(pid_t pid, int wait_status)> reaped;
    // Called after each round of events.
    std::function<void()> polled;
  };

  JobChildren(Loop& loop, JobMembers& members, Hooks hooks);

  // `signal` is zeroed if there was none.
  void OnSignal(const signalfd_siginfo& signal);
  // Looks for events from the event loop, without a signal.
  void PollSoon();

 private:
  void OnEvent(const ChildEvents::Event& event);
  void OnUnclaimedEvent(const ChildEvents::Event& event);
  void PollAll();
  void Reap(pid_t pid);

  JobMembers& members_;
  Hooks hooks_;
  ChildEvents events_;
  Later later_;
  bool is_poll_posted_ = false;
};

}  // namespace ssi

#endif  // SSI_JOB_JOB_CHILDREN_H_
