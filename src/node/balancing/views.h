// What is known of nodes and processes, as the policy wants it.
#ifndef SSI_NODE_BALANCING_VIEWS_H_
#define SSI_NODE_BALANCING_VIEWS_H_

#include "balancer/costs.h"
#include "balancer/policy.h"
#include "node/balancing/process_meter.h"
#include "proto/control.pb.h"

namespace ssi {

// `self`: it is this node.
balancer::NodeView ViewOf(const wire::NodeStatus& node, bool self,
                          const balancer::CostBook& costs);
balancer::ProcessView ViewOf(const wire::ProcessStatus& process,
                             const ProcessMeter::Rates& rates);

// How old what is known of a node may be: in a large cluster only the newest
// loads count, as in the simulator.
double OldestAge(const wire::NodesResponse& nodes);

}  // namespace ssi

#endif  // SSI_NODE_BALANCING_VIEWS_H_
