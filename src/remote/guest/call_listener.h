// Reads a seccomp user notification fd (seccomp_unotify(2)) and dispatches each
// notification by tid. Guest registers its threads here. Children forked on
// this node inherit the filter, so several guests can share one listener.
#ifndef SSI_REMOTE_GUEST_CALL_LISTENER_H_
#define SSI_REMOTE_GUEST_CALL_LISTENER_H_

#include <functional>
#include <map>

#include "base/loop.h"
#include "supervisor/notifications.h"

namespace ssi {

// Owner:   shared by the guests that use the filter.
// Threads: event loop thread only.
class CallListener {
 public:
  using Answerer = std::function<void(const Notification&)>;

  // `listener`: borrowed.
  CallListener(Loop& loop, int listener);

  void Join(HostPid thread, Answerer answerer);
  void Leave(HostPid thread) { answerers_.erase(thread); }
  [[nodiscard]] const Notifications& notifications() const {
    return notifications_;
  }

 private:
  void OnCall();

  Notifications notifications_;
  std::map<HostPid, Answerer> answerers_;
  ReadWatch watch_;
};

}  // namespace ssi

#endif  // SSI_REMOTE_GUEST_CALL_LISTENER_H_
