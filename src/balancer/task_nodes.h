// Chooses the nodes that a batch of direct tasks asks for slots. Pure.
#ifndef SSI_BALANCER_TASK_NODES_H_
#define SSI_BALANCER_TASK_NODES_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "balancer/resources.h"

namespace ssi::balancer {

struct TaskNode {
  std::string name;
  std::size_t slots = 0;  // if it ran nothing else
  double busy = 0;        // the part of its CPUs, as last heard
};

// Returns how many such tasks fit on an idle node.
std::size_t SlotsFor(const Resources& node, const Resources& task);

// Returns just enough nodes for `tasks`, since each costs a connection. Idle
// nodes are likelier to come first, but not certain: many commands that start
// at once all see the same loads.
std::vector<std::string> ChooseTaskNodes(std::vector<TaskNode> nodes,
                                         std::size_t tasks, std::uint64_t seed);

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_TASK_NODES_H_
