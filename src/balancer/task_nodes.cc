#include "balancer/task_nodes.h"

#include <algorithm>
#include <random>

namespace ssi::balancer {

std::size_t SlotsFor(std::size_t cpus, std::uint64_t memory, unsigned task_cpus,
                     std::uint64_t task_memory) {
  const std::size_t by_cpus = cpus / std::max(task_cpus, 1U);
  return task_memory == 0
             ? by_cpus
             : std::min<std::size_t>(by_cpus, memory / task_memory);
}

std::vector<std::string> ChooseTaskNodes(std::vector<TaskNode> nodes,
                                         std::size_t tasks,
                                         std::uint64_t seed) {
  std::mt19937_64 random(seed);
  for (TaskNode& node : nodes) {
    node.busy += std::uniform_real_distribution(0.0, 0.5)(random);
  }
  std::ranges::sort(nodes, {}, &TaskNode::busy);
  std::vector<std::string> chosen;
  for (std::size_t i = 0; i < nodes.size() && tasks > 0; ++i) {
    chosen.push_back(nodes[i].name);
    tasks -= std::min(tasks, nodes[i].slots);
  }
  return chosen;
}

}  // namespace ssi::balancer
