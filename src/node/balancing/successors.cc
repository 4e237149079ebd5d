#include "node/balancing/successors.h"

#include <algorithm>

#include "balancer/successor.h"
#include "balancer/switches.h"
#include "node/balancing/job_hints.h"
#include "node/balancing/views.h"

namespace ssi {

std::vector<std::string> Successors::FailedTargets(
    const wire::MoveRequest& move, Nanos now) {
  std::erase_if(failures_, [now](const Failure& failure) {
    return now - failure.at > std::chrono::seconds(30);
  });
  if (!move.node().empty()) {
    failures_.push_back({move.pid(), move.node(), now});
    departures_.Cancel(move.pid());
  }
  std::vector<std::string> nodes;
  for (const Failure& failure : failures_) {
    if (failure.pid == move.pid()) {
      nodes.push_back(failure.node);
    }
  }
  return nodes;
}

std::string Successors::Pick(const wire::MoveRequest& move,
                             const wire::RegisterJob* job,
                             const wire::NodesResponse& nodes, Nanos now) {
  const wire::NodeStatus& home = nodes.nodes(0);
  const std::uint32_t switches = home.load().switches();
  if ((switches & (balancer::kLeaving | balancer::kLocalStay)) != 0) {
    return "";  // it is bringing its processes home
  }
  balancer::ProcessView process{.pid = move.pid(),
                                .where = move.evicted_from(),
                                .work = move.load().work(),
                                .memory = move.load().memory(),
                                .refused = FailedTargets(move, now)};
  if (job != nullptr) {
    ApplyHints(*job, process);
    process.whole = job->whole();
  }
  std::vector<balancer::NodeView> views;
  for (const auto& node : nodes.nodes()) {
    auto& view = views.emplace_back(ViewFromHome(node, home, costs_));
    // Nodes measure their load closely only for a balancer.
    if ((switches & balancer::kLooks) == 0) {
      view.runnable = std::max<double>(view.runnable, node.load().guests());
    }
  }
  departures_.Count(views, now);
  const auto chosen = balancer::ChooseSuccessor(views, process);
  if (chosen) {
    departures_.Add({process.pid, process.where, *chosen, ""}, process, now);
  }
  return chosen.value_or("");
}

}  // namespace ssi
