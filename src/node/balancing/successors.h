// Answers the jobs whose processes must leave an allocation (job/eviction.h),
// whether or not automatic balancing is on.
#ifndef SSI_NODE_BALANCING_SUCCESSORS_H_
#define SSI_NODE_BALANCING_SUCCESSORS_H_

#include <string>
#include <vector>

#include "balancer/departures.h"
#include "proto/control.pb.h"

namespace ssi {

// Owner:   Balancing.
// Threads: event loop thread only.
class Successors {
 public:
  // Each answer is counted in `departures`, which spreads a crowd.
  Successors(const balancer::LinkCostTable& costs,
             balancer::Departures& departures)
      : costs_(costs), departures_(departures) {}

  // Returns an empty string for home. `job` may be null.
  std::string Pick(const wire::MoveRequest& move, const wire::RegisterJob* job,
                   const wire::NodesResponse& nodes, Nanos now);

 private:
  struct Failure {
    std::int32_t pid = 0;
    std::string node;
    Nanos at{};
  };
  // Records the failure that `move` reports. Returns all recent ones.
  std::vector<std::string> FailedTargets(const wire::MoveRequest& move,
                                         Nanos now);

  const balancer::LinkCostTable& costs_;
  balancer::Departures& departures_;
  std::vector<Failure> failures_;
};

}  // namespace ssi

#endif  // SSI_NODE_BALANCING_SUCCESSORS_H_
