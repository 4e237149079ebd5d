#include "balancer/rater.h"

#include <algorithm>
#include <cmath>

namespace ssi::balancer {

namespace {

// Returns the scheduler weight relative to nice 0: a factor of 1.25 per step
// (sched_prio_to_weight, kernel/sched/core.c).
double NiceWeight(int nice) {
  constexpr double kStep = 1.25;
  return nice == 0 ? 1 : std::pow(kStep, -nice);
}

// Returns the node's load, excluding the process itself.
double LoadWithout(const ProcessView& process, const NodeView& node) {
  double own = process.where == node.name ? process.work : 0;
  return std::max(0.0, node.runnable - own);
}

bool IsDataNode(const ProcessView& process, const NodeView& node) {
  return process.data && process.data->name == node.name;
}

// Time now spent waiting would be CPU load on another node.
double WorkOn(const ProcessView& process, const NodeView& node) {
  constexpr double kMaxWaitingShare = 0.9;
  if (process.data && IsDataNode(process, node) && process.where != node.name) {
    return std::max(process.work,
                    std::min(1.0, process.work * (1 + process.data->wait)));
  }
  return process.where == node.name
             ? process.work
             : process.work / (1 - std::min(kMaxWaitingShare, process.waiting));
}

}  // namespace

Room GuestCapacity(const NodeView& node, double threads) {
  constexpr double kLeast = 0.1;
  const double first = node.shares ? 0 : std::min(threads, node.owner);
  return {std::max(kLeast * node.cpus, node.cpus - first), threads - first};
}

bool HasFreeCpus(const NodeView& node, double work) {
  constexpr double kLoadNoise = 0.5;
  return node.runnable + std::min(work, node.cpus) <= node.cpus + kLoadNoise;
}

Rater::Rater(const std::vector<NodeView>& nodes, const std::string& home,
             const Settings& settings)
    : nodes_(nodes), home_(home), settings_(settings) {
  double runnable = 0;
  double capacity = 0;
  for (const auto& node : nodes) {
    runnable += node.runnable;
    capacity += node.cpus * node.speed;
  }
  even_load_ = std::max(1.0, capacity > 0 ? runnable / capacity : 0);
}

Rater::Link Rater::LinkOverhead(const ProcessView& process,
                                const NodeView& node) const {
  const DataNode data = process.data.value_or(DataNode());
  if (node.name == home_) {
    return {.data = data.wait};
  }
  const Costs& costs = node.costs;
  // A return home takes two hops. A hop never costs less than between idle
  // nodes: the process needs a CPU at home, and it left because those were
  // contended.
  Nanos hop = std::max(costs.MigrationTime(process.memory), Costs().move);
  const double returns = process.returns * 2 * InSeconds(hop);
  // Elsewhere nobody can tell which of its calls are on that node's files.
  if (IsDataNode(process, node)) {
    return {.returns = returns, .data = data.wait_there};
  }
  return {process.home_calls * InSeconds(costs.call),
          process.home_bytes / costs.bytes_per_second, returns, data.wait};
}

std::string Rater::Obstacle(const ProcessView& process,
                            const NodeView& node) const {
  constexpr double kNothing = 0.1;
  Link link = LinkOverhead(process, node);
  if (link.Sum() < kNothing) {
    return "";
  }
  double most = std::max({link.calls, link.bytes, link.returns});
  if (process.data && IsDataNode(process, node) && link.data > most) {
    return "its files are there, but its calls still went home (ssirun "
           "--stats)";
  }
  if (process.data && process.data->name == process.where) {
    return "its files are on " + process.where;
  }
  return most == link.returns ? "it would return home too often, as for "
                                "children or shared memory"
         : most == link.calls ? "its system calls need the home node"
                              : "its I/O goes through the home node";
}

double Rater::Growth(const ProcessView& process) const {
  // Only growth beyond the declared requirement, which is already counted.
  double soon =
      static_cast<double>(process.memory) +
      std::max(0.0, process.growth) * InSeconds(settings_.memory_horizon);
  return std::max(0.0, soon - static_cast<double>(process.Needs()));
}

double Rater::Cost(const ProcessView& process, const NodeView& node) const {
  auto base = static_cast<double>(std::max<std::size_t>(2, nodes_.size()));
  auto marginal = [base](double before, double more) {
    return std::pow(base, before + more) - std::pow(base, before);
  };
  double unit = node.cpus * node.speed * even_load_;
  double cost =
      marginal(LoadWithout(process, node) / unit, WorkOn(process, node) / unit);
  if (node.memory_total > 0) {
    auto total = static_cast<double>(node.memory_total);
    auto own = static_cast<double>(process.Needs()) / total;
    double used = 1 - static_cast<double>(node.memory_free) / total;
    used -= process.where == node.name ? own : 0;
    cost += marginal(std::max(0.0, used), own);
  }
  cost *= node.has_extra_cpu_features ? settings_.extra_features_penalty : 1;
  return cost * (1 + LinkOverhead(process, node).Sum());
}

double Rater::Speed(const ProcessView& process, const NodeView& node) const {
  const double load = LoadWithout(process, node);
  const auto [cpus, others] =
      node.name == home_ ? Room{node.cpus, load} : GuestCapacity(node, load);
  double work = WorkOn(process, node);
  double weight = NiceWeight(process.nice);
  double share = others + work <= cpus
                     ? 1
                     : std::min(1.0, cpus * weight / (others + weight * work));
  double computing = node.speed * share;
  return computing / (1 + computing * LinkOverhead(process, node).Sum());
}

bool Rater::IsShortOfMemory(const ProcessView& process,
                            const NodeView& node) const {
  auto total = static_cast<double>(node.memory_total);
  auto left = static_cast<double>(node.memory_free) - Growth(process);
  return total > 0 &&
         static_cast<double>(process.Needs()) + Growth(process) >=
             total * settings_.min_memory_fraction &&
         (left < total * (1 - settings_.max_memory_usage) ||
          node.memory_pressure > settings_.memory_pressure);
}

std::string WhyClosedTo(const ProcessView& process, const NodeView& node,
                        const std::string& home) {
  if (node.suspended) {
    return "the batch system has suspended it";
  }
  if (!node.closed.empty()) {
    return node.closed;
  }
  if (std::ranges::contains(process.refused, node.name)) {
    return "it could not go there a moment ago";
  }
  if (!process.near.empty() && node.name != home &&
      !std::ranges::contains(process.near, node.name)) {
    return "its job is not to be there";
  }
  constexpr int kMinStayPerMove = 10;
  const Nanos move =
      node.costs.MigrationTime(process.memory) +
      (process.whole ? Settings().min_whole_job_downtime : Nanos(0));
  return node.time_left && *node.time_left < kMinStayPerMove * move
             ? "its allocation ends too soon"
             : "";
}

std::string Rater::WhyNot(const ProcessView& process,
                          const NodeView& node) const {
  if (std::string closed = WhyClosedTo(process, node, home_); !closed.empty()) {
    return closed;
  }
  // The node must still have enough memory after the process arrives.
  auto total = static_cast<double>(node.memory_total);
  auto left = static_cast<double>(node.memory_free) -
              static_cast<double>(process.Needs()) - Growth(process);
  return total > 0 && left < total * (1 - settings_.max_memory_usage)
             ? "it would be short of memory"
             : "";
}

}  // namespace ssi::balancer
