// A network that takes its time, for tests.
#ifndef SSI_PROTO_SLOW_LINK_H_
#define SSI_PROTO_SLOW_LINK_H_

#include <deque>
#include <functional>
#include <memory>

#include "base/clock.h"
#include "base/loop.h"

namespace ssi::proto {

// SSI_DELAY=MICROSECONDS in the environment of the nodes and of ssirun: what
// comes from another node is handed over so much later than it came, in its
// order. Without it there is no such object, and the way costs one branch.
//
// Owner:   what receives. Nothing comes after it is destroyed.
// Threads: the loop's.
class SlowLink {
 public:
  // One way; 0: there is no delay.
  static Nanos Delay();
  // nullptr: there is no delay.
  static std::unique_ptr<SlowLink> Make(Loop& loop);

  SlowLink(Loop& loop, Nanos delay) : delay_(delay), timer_(loop) {}
  ~SlowLink() { *alive_ = false; }
  SlowLink(const SlowLink&) = delete;
  SlowLink& operator=(const SlowLink&) = delete;
  SlowLink(SlowLink&&) = delete;
  SlowLink& operator=(SlowLink&&) = delete;

  // `more`: later than the rest of what comes now.
  void HandOver(std::function<void()> deliver, Nanos more = Nanos(0));
  // What is under way comes at once: nothing follows it.
  void HurryUp();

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
