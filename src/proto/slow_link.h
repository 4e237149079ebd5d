// Simulated network latency for tests. Channel and BlockingWire use it to delay
// their input.
#ifndef SSI_PROTO_SLOW_LINK_H_
#define SSI_PROTO_SLOW_LINK_H_

#include <deque>
#include <functional>
#include <memory>

#include "base/clock.h"
#include "base/loop.h"

namespace ssi::proto {

// With SSI_DELAY=MICROSECONDS in the environment of the nodes and of ssirun,
// input from other nodes is delivered that much later, in order. Otherwise no
// instance exists, and the overhead is one branch.
//
// Owner:   the receiver. Nothing is delivered after destruction.
// Threads: event loop thread only.
class SlowLink {
 public:
  // Returns the one-way delay, or 0 if disabled.
  static Nanos Delay();
  // Returns nullptr if disabled.
  static std::unique_ptr<SlowLink> Make(Loop& loop);

  SlowLink(Loop& loop, Nanos delay) : delay_(delay), timer_(loop) {}
  ~SlowLink() { *alive_ = false; }
  SlowLink(const SlowLink&) = delete;
  SlowLink& operator=(const SlowLink&) = delete;
  SlowLink(SlowLink&&) = delete;
  SlowLink& operator=(SlowLink&&) = delete;

  // Schedules `deliver` after the delay plus `more`.
  void DeliverLater(std::function<void()> deliver, Nanos more = Nanos(0));
  // Delivers all pending input now. Call when no more will follow.
  void DeliverAll();

 private:
  struct Late {
    Nanos due{};
    std::function<void()> deliver;
  };
  void DeliverDue(Nanos now);
  void Wait();

  Nanos delay_;
  SystemClock clock_;
  std::deque<Late> late_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  Timer timer_;
};

}  // namespace ssi::proto

#endif  // SSI_PROTO_SLOW_LINK_H_
