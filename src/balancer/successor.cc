#include "balancer/successor.h"

#include <algorithm>
#include <tuple>

#include "balancer/rater.h"

namespace ssi::balancer {

namespace {

// Lower is better.
auto RankAsSuccessor(const NodeView& node, double work) {
  const bool is_full = !HasFreeCpus(node, work);
  const Nanos stay = is_full ? Nanos(0) : node.time_left.value_or(Nanos::max());
  return std::tuple(is_full, -stay, (node.runnable + work) / node.cpus);
}

}  // namespace

std::optional<std::string> ChooseSuccessor(const std::vector<NodeView>& nodes,
                                           const ProcessView& process) {
  const auto source = std::ranges::find(nodes, process.where, &NodeView::name);
  const auto ends_too = [&](const NodeView& node) {
    return node.name == process.where ||
           (source != nodes.end() && !node.allocation.empty() &&
            node.allocation == source->allocation);
  };
  const NodeView& home = nodes.front();
  if (ends_too(home)) {
    return std::nullopt;  // only there can the job be saved
  }
  const NodeView* best = nullptr;
  for (const NodeView& node : nodes) {
    const bool fits = &node != &home && !ends_too(node) &&
                      process.Needs() <= node.memory_free &&
                      WhyClosedTo(process, node, home.name).empty();
    if (fits && (best == nullptr || RankAsSuccessor(node, process.work) <
                                        RankAsSuccessor(*best, process.work))) {
      best = &node;
    }
  }
  return best == nullptr ? std::nullopt : std::optional(best->name);
}

}  // namespace ssi::balancer
