// Chooses several simultaneous migrations by running the policy (policy.h)
// repeatedly, each time as if the earlier choices had been carried out. Called
// by Balancing.
#ifndef SSI_BALANCER_DECIDE_SEVERAL_H_
#define SSI_BALANCER_DECIDE_SEVERAL_H_

#include <cstddef>
#include <string>
#include <vector>

#include "balancer/policy.h"

namespace ssi::balancer {

// The chosen migrations, best first.
struct Moves {
  std::vector<Choice> choices;
  // The latest for each process, beginning with those of `choices`.
  std::vector<Finding> findings;
};
Moves DecideSeveral(const std::vector<NodeView>& nodes,
                    std::vector<ProcessView> processes, const std::string& home,
                    std::size_t most, const Random& random);

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_DECIDE_SEVERAL_H_
