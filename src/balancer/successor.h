// Chooses the next node for a process whose node's allocation ends. A pure
// function; used by Successors (node/balancing/successors.h).
#ifndef SSI_BALANCER_SUCCESSOR_H_
#define SSI_BALANCER_SUCCESSOR_H_

#include <optional>
#include <string>
#include <vector>

#include "balancer/policy.h"

namespace ssi::balancer {

// Prefers the longest-lived node with a free CPU, and then the least loaded one
// with enough memory. Returns nullopt if the process must go home, which is the
// first of `nodes`.
std::optional<std::string> ChooseSuccessor(const std::vector<NodeView>& nodes,
                                           const ProcessView& process);

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_SUCCESSOR_H_
