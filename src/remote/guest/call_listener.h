#ifndef SSI_REMOTE_GUEST_CALL_LISTENER_H_
#define SSI_REMOTE_GUEST_CALL_LISTENER_H_

#include <functional>
#include <map>

#include "base/loop.h"
#include "supervisor/notifications.h"

namespace ssi {

// Gives each call that a filter notifies to who answers for its thread: the
// processes that a guest makes here have its filter, and so its listener.
//
// Owner:   those guests, together.
// Threads: the loop's.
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
