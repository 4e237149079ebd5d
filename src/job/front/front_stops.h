// Job control mirroring: stops the front end when CMD stops, and resumes it
// with SIGCONT when CMD continues, so that the user's shell sees both. Used by
// HomeSupervisor.
#ifndef SSI_JOB_FRONT_FRONT_STOPS_H_
#define SSI_JOB_FRONT_FRONT_STOPS_H_

#include <functional>

#include "base/loop.h"
#include "job/front/front.h"

namespace ssi {

// On kStopped the front end stops itself with the same signal. A SIGCONT sent
// before that is lost, because generating a stop signal discards it
// (signal(7)). So SIGCONT is repeated until the front end has acknowledged
// every stop with kAwake.
//
// Owner:   HomeSupervisor.
// Threads: event loop thread only.
class FrontStops {
 public:
  struct Hooks {
    std::function<void(FrontMessage::Kind, int value)> tell;
    std::function<void()> send_continue;  // SIGCONT to the front end
    std::function<void()> settled;        // all stops are acknowledged
  };
  FrontStops(Loop& loop, Hooks hooks)
      : hooks_(std::move(hooks)), again_(loop) {}

  void OnStopped(int signal);
  void OnContinued();
  // The front end has resumed after a stop.
  void OnAwake();
  [[nodiscard]] bool Settled() const { return asleep_ == 0; }

 private:
  Hooks hooks_;
  Timer again_;
  int asleep_ = 0;  // unacknowledged stops
};

}  // namespace ssi

#endif  // SSI_JOB_FRONT_FRONT_STOPS_H_
