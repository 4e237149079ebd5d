#include "balancer/task_nodes.h"

#include <algorithm>
#include <random>

namespace ssi::balancer {

std::size_t SlotsFor(const Resources& node, const Resources& task) {
  const auto fitting = [](std::size_t all, std::size_t each) {
    return each == 0 ? SIZE_MAX : all / each;
  };
  return std::min({fitting(node.cpus, std::max(task.cpus, 1U)),
                   fitting(node.memory, task.memory),
                   fitting(node.gpus, task.gpus)});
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
