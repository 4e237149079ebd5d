#ifndef SSI_NODE_BALANCING_CROWD_WATCH_H_
#define SSI_NODE_BALANCING_CROWD_WATCH_H_

#include <functional>

#include "base/clock.h"
#include "base/loop.h"
#include "base/unique_fd.h"

namespace ssi {

// Tells within some 20 ms that more threads want a CPU than the node has, long
// before its load does. The kernel has no event for that which a user may hear,
// but counts them at each moment: one short read, and only while the node has
// jobs to balance.
//
// Owner:   who balances.
// Threads: the loop's.
class CrowdWatch {
 public:
  struct Hooks {
    std::function<bool()> is_wanted;  // else it ends
    std::function<void()> crowded;    // after a calm
  };
  CrowdWatch(Loop& loop, const Clock& clock, Hooks hooks)
      : clock_(clock), hooks_(std::move(hooks)), timer_(loop) {}

  void set_cpus(double cpus) { cpus_ = cpus; }
  // Unless it watches already.
  void Begin();
  // The node has become crowded so lately that its load may not show it.
  [[nodiscard]] bool IsNews() const;

 private:
  enum class State : std::uint8_t { kCalm, kSeenOnce, kCrowded };
  void Look();

  const Clock& clock_;
  Hooks hooks_;
  Timer timer_;
  UniqueFd counts_;
  double cpus_ = 1;
  State state_ = State::kCalm;
  Nanos since_{};  // kCrowded
  Nanos seen_{};   // so, last
};

}  // namespace ssi

#endif  // SSI_NODE_BALANCING_CROWD_WATCH_H_
