#include "job/job_children.h"

#include <sys/wait.h>
#include <unistd.h>

#include "checkpoint/sockets/tcp_delivery.h"
#include "deputy/stand_in/inherited_tracee.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/threads.h"
#include "process/tracing/shared_tracer.h"
#include "process/tracing/tracee.h"

namespace ssi {

JobChildren::JobChildren(Loop& loop, JobMembers& members, Hooks hooks)
    : members_(members),
      hooks_(std::move(hooks)),
      events_(loop,
              {std::bind_front(&JobChildren::OnEvent, this),
               std::bind_front(&JobChildren::PollAll, this), hooks_.polled}),
      later_(loop) {}

void JobChildren::OnSignal(const signalfd_siginfo& signal) {
  if (!hooks_.is_ending()) {
    checkpoint::ServeTcpDelivery();
    events_.OnSignal(signal);
  }
}

void JobChildren::PollSoon() {
  if (!std::exchange(is_poll_posted_, true)) {
    later_.Call([this] {
      is_poll_posted_ = false;
      OnSignal({});
    });
  }
}

void JobChildren::OnEvent(const ChildEvents::Event& event) {
  if (hooks_.is_ending()) {
    return;
  }
  const pid_t pid = Raw(event.process);
  const Deputy* deputy = members_.Find(pid);
  const bool is_claimed = deputy != nullptr && deputy->Traced();
  if ((is_claimed && members_.DeputyOf(pid).PollStops(event.thread)) ||
      (event.stop.Dead() && event.thread == event.process)) {
    Reap(pid);
  } else if (!is_claimed && !checkpoint::IsTcpSender(event.thread)) {
    OnUnclaimedEvent(event);
  }
}

// Usually the first stop of a child whose creation has yet to be reported.
void JobChildren::OnUnclaimedEvent(const ChildEvents::Event& event) {
  if (SharedTracer::Exists()) {
    const Deputy* parent = members_.Find(ParentOf(event.process));
    if (parent == nullptr || !parent->Away()) {
      PollSharedTracer();
    }
  }
  if (IsInheritedTracee(event.thread)) {
    (void)Tracee(event.thread).Detach();
  }
}

void JobChildren::PollAll() {
  if (hooks_.is_ending()) {
    return;
  }
  const auto& deputies = members_.deputies();
  for (auto at = deputies.begin(); at != deputies.end();) {
    const pid_t pid = at->first;
    if (at->second->Traced() && at->second->PollStops()) {
      Reap(pid);
    }
    at = deputies.upper_bound(pid);
  }
  for (const pid_t child : ChildrenOf(::getpid())) {
    if (const auto stop = Tracee(HostPid{child}).PeekNow();
        stop && *stop && (*stop)->Dead()) {
      Reap(child);
    }
  }
}

// The one place where processes of the job are reaped.
void JobChildren::Reap(pid_t pid) {
  members_.OnEnded(pid);
  if (Tracee(HostPid{pid}).Detach()) {
    return;  // it was in its exit stop; its parent reaps it
  }
  if (int status = 0; ::waitpid(pid, &status, __WALL) == pid) {
    hooks_.reaped(pid, status);
  }
}

}  // namespace ssi
