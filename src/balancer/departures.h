// Corrects node loads for a home node's recent migrations and process exits.
// Reported loads are averages and several seconds old, so they reflect these
// only in part. Used by Balancing, DecideSeveral() and the simulator.
#ifndef SSI_BALANCER_DEPARTURES_H_
#define SSI_BALANCER_DEPARTURES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "balancer/policy.h"
#include "base/clock.h"

namespace ssi::balancer {

// Owner:   the balancer of a home node.
// Threads: none of its own; a plain value.
class Departures {
 public:
  void Add(const Choice& choice, const ProcessView& process, Nanos now);
  // Removes the latest entry for `pid`, whose migration did not happen.
  void Cancel(std::int32_t pid);
  // Records that the process exited on `node`.
  void End(std::int32_t pid, const std::string& node, double work, Nanos now);
  // Corrects the loads of `views`.
  void Count(std::vector<NodeView>& views, Nanos now);

 private:
  struct Sent {
    std::int32_t pid = 0;
    std::string from;
    std::string to;
    double work = 0;
    std::uint64_t memory = 0;
    Nanos at{};
    bool ended = false;
  };

  std::vector<Sent> sent_;
};

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_DEPARTURES_H_
