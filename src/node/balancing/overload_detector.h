// Detects CPU overload within about 20 ms, long before the load average shows
// it, by polling the count of runnable threads in /proc/loadavg. Balancing uses
// it to react at once.
#ifndef SSI_NODE_BALANCING_OVERLOAD_DETECTOR_H_
#define SSI_NODE_BALANCING_OVERLOAD_DETECTOR_H_

#include <functional>

#include "base/clock.h"
#include "base/loop.h"
#include "base/unique_fd.h"

namespace ssi {

// The kernel offers no unprivileged notification for this. Each poll is one
// short read, and polling runs only while the node has jobs to balance.
//
// Owner:   Balancing.
// Threads: event loop thread only.
class OverloadDetector {
 public:
  struct Hooks {
    std::function<bool()> is_wanted;  // polling stops when false
    std::function<void()> crowded;    // called when an overload begins
  };
  OverloadDetector(Loop& loop, const Clock& clock, Hooks hooks)
      : clock_(clock), hooks_(std::move(hooks)), timer_(loop) {}

  void set_cpus(double cpus) { cpus_ = cpus; }
  // Starts polling, unless it is already running.
  void Begin();
  // Returns whether the overload is so recent that the load may not show it.
  [[nodiscard]] bool IsNewlyOverloaded() const;

 private:
  enum class State : std::uint8_t { kCalm, kSeenOnce, kOverloaded };
  void Look();

  const Clock& clock_;
  Hooks hooks_;
  Timer timer_;
  UniqueFd counts_;
  double cpus_ = 1;
  State state_ = State::kCalm;
  Nanos since_{};  // start of kOverloaded
  Nanos seen_{};   // last sample that showed overload
};

}  // namespace ssi

#endif  // SSI_NODE_BALANCING_OVERLOAD_DETECTOR_H_
