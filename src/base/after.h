// Fire-and-forget one-shot timer on the event loop. Used by the home supervisor
// and by the daemon's request handlers.
#ifndef SSI_BASE_AFTER_H_
#define SSI_BASE_AFTER_H_

#include <functional>
#include <memory>
#include <utility>

#include "base/clock.h"
#include "base/loop.h"

namespace ssi {

// Calls `action` once after `delay`, if the loop is still running. It cannot be
// cancelled, so anything it refers to must live as long as the loop. Objects
// with a shorter lifetime should own a Timer instead.
inline void After(Loop& loop, Nanos delay, std::function<void()> action) {
  auto timer = std::make_shared<Timer>(loop);
  timer->Start(delay, [timer, action = std::move(action)] { action(); });
}

}  // namespace ssi

#endif  // SSI_BASE_AFTER_H_
