// Selects the nodes that a job may ask for slots, and explains a shortage to
// the user. Pure; used by SlotBroker.
#ifndef SSI_NODE_BALANCING_SLOT_NODES_H_
#define SSI_NODE_BALANCING_SLOT_NODES_H_

#include <map>
#include <string>
#include <vector>

#include "balancer/policy.h"
#include "proto/control.pb.h"

namespace ssi {

struct SlotNodes {
  std::vector<balancer::NodeView> open;          // best first
  std::map<std::string, std::string> obstacles;  // by node
};

// `nodes` begins with home. A full node is open, since slots change hands.
SlotNodes NodesForSlots(const wire::NodesResponse& nodes,
                        const wire::RegisterJob& job,
                        const balancer::LinkCostTable& costs);

// Says why programs wait, and what the user can do.
std::string WhyNoSlot(const wire::NodesResponse& nodes, bool any_open,
                      const std::map<std::string, std::string>& obstacles);

}  // namespace ssi

#endif  // SSI_NODE_BALANCING_SLOT_NODES_H_
