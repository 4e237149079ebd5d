// Detects within about 20 ms that this node's jobs have more runnable threads
// than CPUs, long before the load average shows it. Balancing uses it to react
// at once.
#ifndef SSI_NODE_BALANCING_OVERLOAD_DETECTOR_H_
#define SSI_NODE_BALANCING_OVERLOAD_DETECTOR_H_

#include <sys/types.h>

#include <functional>
#include <vector>

#include "base/clock.h"
#include "base/loop.h"
#include "base/unique_fd.h"

namespace ssi {

// The kernel offers no unprivileged notification for this. Each poll is one
// short read of /proc/loadavg, and polling runs only while the node has jobs to
// balance. That count covers the whole machine, so a high one is verified
// against the jobs' threads.
//
// Owner:   Balancing.
// Threads: event loop thread only.
class OverloadDetector {
 public:
  struct Hooks {
    std::function<bool()> is_wanted;            // polling stops when false
    std::function<std::vector<pid_t>()> heads;  // the roots of the jobs
    std::function<void()> crowded;  // called when an overload begins
  };
  OverloadDetector(Loop& loop, const Clock& clock, unsigned cpus, Hooks hooks)
      : clock_(clock),
        cpus_(static_cast<int>(cpus)),
        hooks_(std::move(hooks)),
        timer_(loop) {}

  // Starts polling, unless it is already running.
  void Begin();
  // Polls faster for a moment, since many jobs start all their tasks at once.
  void OnJob();
  [[nodiscard]] bool IsOverloaded() const {
    return state_ == State::kOverloaded;
  }
  // Returns whether the overload is so recent that the load may not show it.
  [[nodiscard]] bool IsNewlyOverloaded() const;

 private:
  enum class State : std::uint8_t { kCalm, kOverloaded };
  void Look();

  const Clock& clock_;
  int cpus_;
  Hooks hooks_;
  Timer timer_;
  UniqueFd counts_;
  State state_ = State::kCalm;
  int excess_ = 0;  // threads without a CPU, summed over consecutive samples
  Nanos since_{};   // start of kOverloaded
  Nanos seen_{};    // last sample that showed overload
  Nanos alert_until_{};
};

}  // namespace ssi

#endif  // SSI_NODE_BALANCING_OVERLOAD_DETECTOR_H_
