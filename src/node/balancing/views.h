// Converts the daemon's node and process status messages into the inputs of the
// policy (balancer/policy.h). Used by Balancing.
#ifndef SSI_NODE_BALANCING_VIEWS_H_
#define SSI_NODE_BALANCING_VIEWS_H_

#include "balancer/costs.h"
#include "balancer/policy.h"
#include "node/balancing/process_meter.h"
#include "proto/control.pb.h"

namespace ssi {

// `self` is true for the local node.
balancer::NodeView ViewOf(const wire::NodeStatus& node, bool self,
                          const balancer::LinkCostTable& costs);
// Adds the node's time left. `home` is an element of the same list.
balancer::NodeView ViewFromHome(const wire::NodeStatus& node,
                                const wire::NodeStatus& home,
                                const balancer::LinkCostTable& costs);
balancer::ProcessView ViewOf(const wire::ProcessStatus& process,
                             const ProcessMeter::Rates& rates);

// Returns the maximum age of a usable load. In a large cluster only the newest
// loads count, as in the simulator.
double OldestAge(const wire::NodesResponse& nodes);

}  // namespace ssi

#endif  // SSI_NODE_BALANCING_VIEWS_H_
