// Chooses the nodes that a batch of direct tasks asks for slots. Pure.
#ifndef SSI_BALANCER_TASK_NODES_H_
#define SSI_BALANCER_TASK_NODES_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace ssi::balancer {

struct TaskNode {
  std::string name;
  std::size_t slots = 0;  // if it ran nothing else
  double busy = 0;        // the part of its CPUs, as last heard
};

// Returns how many tasks fit on an idle node. `task_memory` may be 0.
std::size_t SlotsFor(std::size_t cpus, std::uint64_t memory, unsigned task_cpus,
                     std::uint64_t task_memory);

// Returns just enough nodes for `tasks`, since each costs a connection. Idle
// nodes are likelier to come first, but not certain: many commands that start
// at once all see the same loads.
std::vector<std::string> ChooseTaskNodes(std::vector<TaskNode> nodes,
                                         std::size_t tasks, std::uint64_t seed);

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_TASK_NODES_H_
