#include "tasks/batch/slots.h"

#include <algorithm>

#include "balancer/switches.h"
#include "proto/states.h"

namespace ssi::batch {

namespace {

std::size_t SlotsOfOther(const wire::NodeStatus& node, std::size_t cpus_each) {
  const auto room =
      static_cast<std::size_t>(std::max(1, node.info().cpus_size())) /
      cpus_each;
  std::uint32_t switches = node.load().switches();
  if (GetState(node) != NodeState::kUp) {
    return 0;
  }
  // The guests that fill the node may be jobs of this batch.
  if ((switches & balancer::kFull) != 0) {
    return std::min<std::size_t>(room, node.load().guests());
  }
  return balancer::WhyClosed(switches).empty() ? room : 0;
}

}  // namespace

std::size_t SlotsOf(const wire::NodesResponse& nodes, const std::string& on,
                    std::size_t cpus_each) {
  std::size_t slots = 0;
  std::size_t fallback = 1;
  for (int i = 0; i < nodes.nodes_size(); ++i) {
    const auto& node = nodes.nodes(i);
    if (!on.empty() && on != node.info().name()) {
      continue;
    }
    const auto room =
        static_cast<std::size_t>(node.info().cpus_size()) / cpus_each;
    const std::uint32_t switches = node.load().switches();
    const bool is_spared = on.empty() && (switches & balancer::kLoginNode) != 0;
    if (i != 0) {
      slots += is_spared ? 0 : SlotsOfOther(node, cpus_each);
    } else if (is_spared && !balancer::KeepsOwnJobs(switches)) {
      fallback = std::max(fallback, room);
    } else {
      slots += room;
    }
  }
  return slots != 0 ? slots : fallback;
}

}  // namespace ssi::batch
