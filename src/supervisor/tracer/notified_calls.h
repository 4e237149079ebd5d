// Receives the trapped calls of threads that have a tracer within the job, such
// as LeakSanitizer or a debugger, by seccomp user notification. That cannot
// report a call's result, and a signal handler without SA_RESTART interrupts
// the call, so CallTracer uses it only for them.
#ifndef SSI_SUPERVISOR_TRACER_NOTIFIED_CALLS_H_
#define SSI_SUPERVISOR_TRACER_NOTIFIED_CALLS_H_

#include <functional>
#include <list>
#include <map>
#include <memory>

#include "base/loop.h"
#include "supervisor/notifications.h"
#include "supervisor/tracer/file_change.h"

namespace ssi {

// Owner:   CallTracer.
// Threads: event loop thread only.
class NotifiedCalls {
 public:
  struct Hooks {
    std::function<void()> on_ready;  // should call Poll()
    std::function<FileChangeObserver::Verdict(const Notification&)> before;
    std::function<void(HostPid)> after;
  };
  NotifiedCalls(Loop& loop, Hooks hooks)
      : loop_(loop), hooks_(std::move(hooks)) {}

  void AddListener(UniqueFd fd);
  [[nodiscard]] bool has_listeners() const { return !listeners_.empty(); }
  void Poll();
  // Whether Poll() must be called again soon, even without an event.
  [[nodiscard]] bool busy() const {
    return !deferred_.empty() || !followed_.empty();
  }

 private:
  struct Listener {
    UniqueFd fd;
    std::unique_ptr<ReadWatch> watch;
  };
  struct Call {
    int listener = -1;
    Notification notification;
    std::uint64_t cpu_time = 0;  // of its thread when it went on, ns
  };

  void Decide(Call call);
  static bool HasReturned(const Call& call);

  Loop& loop_;
  Hooks hooks_;
  std::list<Listener> listeners_;
  std::map<HostPid, Call> deferred_;
  std::map<HostPid, Call> followed_;
};

}  // namespace ssi

#endif  // SSI_SUPERVISOR_TRACER_NOTIFIED_CALLS_H_
