#include "remote/guest/call_listener.h"

#include <utility>

namespace ssi {

CallListener::CallListener(Loop& loop, int listener)
    : notifications_(listener), watch_(loop, listener, [this] { OnCall(); }) {}

void CallListener::Join(HostPid thread, Answerer answerer) {
  answerers_[thread] = std::move(answerer);
}

// One of a thread that nobody answers for is never answered: it is about to
// die, or should not exist.
void CallListener::OnCall() {
  auto call = notifications_.Receive();
  if (!call || !*call) {
    return;
  }
  auto found = answerers_.find((*call)->thread);
  if (found != answerers_.end()) {
    auto answerer = found->second;  // it may leave meanwhile
    answerer(**call);
  }
}

}  // namespace ssi
