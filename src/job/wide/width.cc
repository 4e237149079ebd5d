#include "job/wide/width.h"

#include <algorithm>
#include <cstdint>
#include <set>

#include <fmt/format.h>

#include "balancer/switches.h"
#include "proto/states.h"
#include "slurm/workers/future_workers.h"

namespace ssi::wide {

namespace {

// A node that is full now has room again when its guests end.
bool IsOpen(const wire::NodeStatus& node) {
  return GetState(node) == NodeState::kUp &&
         balancer::WhyClosed(node.load().switches() &
                             ~std::uint32_t{balancer::kFull})
             .empty();
}

}  // namespace

Width WidthOf(const wire::NodesResponse& cluster, unsigned cpus,
              const std::vector<std::string>& near) {
  Width width;
  std::uint64_t tasks = 0;
  std::set<std::string> counted;
  for (const auto& node : cluster.nodes()) {
    const std::string& name = node.info().name();
    const bool is_near = near.empty() || std::ranges::contains(near, name);
    const bool is_login_node =
        (node.load().switches() & balancer::kLoginNode) != 0 &&
        !balancer::KeepsOwnJobs(node.load().switches());
    if (!is_login_node &&
        (&node == &cluster.nodes(0) || (is_near && IsOpen(node)))) {
      tasks += static_cast<unsigned>(node.info().cpus_size()) / cpus;
      counted.insert(name);
    }
  }
  if (near.empty()) {  // work under --near is no demand for workers
    const auto future = workers::FutureSlotsOf(cluster, cpus, counted);
    tasks += future.count;
    for (const std::string& warning : future.warnings) {
      width.warnings.push_back(warning + "; choose the number with --wide=N");
    }
  }
  if (tasks == 0) {
    width.warnings.push_back(fmt::format(
        "no node is open to a task of {} CPU{}, so one runs at a time; see "
        "`ssictl nodes`, or choose the number with --wide=N",
        cpus, cpus == 1 ? "" : "s"));
  }
  width.tasks =
      static_cast<unsigned>(std::clamp<std::uint64_t>(tasks, 1, kMaxWidth));
  return width;
}

}  // namespace ssi::wide
