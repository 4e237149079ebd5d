#include "node/balancing/slot_nodes.h"

#include <algorithm>
#include <tuple>

#include <fmt/format.h>

#include "balancer/rater.h"
#include "balancer/switches.h"
#include "node/balancing/views.h"
#include "process/cpu/cpu_features.h"
#include "proto/states.h"

namespace ssi {

namespace {

// Each migration compares the CPUs itself if gossip has not told the features.
CpuFit FitOfNode(const wire::NodeStatus& home, const wire::NodeStatus& node) {
  const auto here = CpuFeatureSet::From(home.info().cpu_features());
  const auto there = CpuFeatureSet::From(node.info().cpu_features());
  return here && there ? FitOf(*here, *there) : CpuFit::kEqual;
}

// Lower is better.
auto RankForSlots(const balancer::NodeView& node) {
  const bool ends_soon =
      node.time_left.value_or(Nanos::max()) < std::chrono::minutes(1);
  const double penalty = node.has_extra_cpu_features
                             ? balancer::Settings().extra_features_penalty
                             : 1;
  return std::tuple(!balancer::HasFreeCpus(node, 1), ends_soon,
                    -node.speed / penalty, node.costs.call);
}

}  // namespace

SlotNodes NodesForSlots(const wire::NodesResponse& nodes,
                        const wire::RegisterJob& job,
                        const balancer::LinkCostTable& costs) {
  const wire::NodeStatus& home = nodes.nodes(0);
  SlotNodes found;
  for (const auto& node : nodes.nodes()) {
    const bool is_allowed =
        job.near().empty() ||
        std::ranges::contains(job.near(), node.info().name());
    const bool is_ended_worker = GetState(node) == NodeState::kDown &&
                                 !node.suspended() &&
                                 !node.info().pool_tag().empty();
    if (&node == &home || !is_allowed || is_ended_worker) {
      continue;
    }
    balancer::NodeView view = ViewFromHome(node, home, costs);
    if (GetState(node) ==
        NodeState::kUp) {  // if its load is unknown, its answer will tell
      view.closed = balancer::WhyClosed(node.load().switches() &
                                        ~std::uint32_t{balancer::kFull});
    }
    const CpuFit fit = FitOfNode(home, node);
    view.has_extra_cpu_features = fit == CpuFit::kMore;
    const std::string why =
        fit == CpuFit::kLess
            ? "its CPU lacks features of the home node"
            : balancer::WhyClosedTo({}, view, home.info().name());
    if (why.empty()) {
      found.open.push_back(std::move(view));
    } else {
      found.obstacles[view.name] = why;
    }
  }
  std::ranges::stable_sort(found.open, {}, RankForSlots);
  return found;
}

std::string WhyNoSlot(const wire::NodesResponse& nodes, bool any_open,
                      const std::map<std::string, std::string>& obstacles) {
  const auto& pools = nodes.pools();
  if (any_open || !obstacles.empty()) {
    return fmt::format(
        "{}{}: see `ssictl {}`",
        any_open ? "the other nodes are busy" : "no other node takes programs",
        obstacles.empty() ? ""
                          : fmt::format(" ({}: {})", obstacles.begin()->first,
                                        obstacles.begin()->second),
        pools.empty() ? "nodes" : "workers");
  }
  if (pools.empty()) {
    return "the job has no other node: add one with `ssictl up HOST` or "
           "`ssictl workers add`";
  }
  return std::ranges::all_of(pools,
                             [](const auto& pool) {
                               return GetState(pool) == PoolState::kPaused;
                             })
             ? "the pool of workers is paused: see `ssictl workers`, then "
               "`ssictl workers resume`"
             : "no worker has started yet: see `ssictl workers`";
}

}  // namespace ssi
