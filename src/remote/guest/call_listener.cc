#include "remote/guest/call_listener.h"

#include <utility>

namespace ssi {

CallListener::CallListener(Loop& loop, int listener)
    : notifications_(listener), watch_(loop, listener, [this] { OnCall(); }) {}

void CallListener::Join(HostPid thread, Answerer answerer) {
  answerers_[thread] = std::move(answerer);
}

// A notification from an unregistered thread is never answered: that thread is
// about to die, or should not exist.
void CallListener::OnCall() {
  auto call = notifications_.Receive();
  if (!call || !*call) {
    return;
  }
  auto found = answerers_.find((*call)->thread);
  if (found != answerers_.end()) {
    auto answerer = found->second;  // a copy: it may call Leave()
    answerer(**call);
  }
}

}  // namespace ssi
