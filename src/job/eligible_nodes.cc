#include "job/eligible_nodes.h"

#include <algorithm>

#include <fmt/format.h>

#include "balancer/switches.h"
#include "base/files.h"
#include "process/cpu/cpu_features.h"
#include "proto/states.h"

namespace ssi {

namespace {

std::string WhyIneligible(const wire::NodeStatus& node,
                          const MigrationCandidate& process) {
  const std::string& name = node.info().name();
  if (GetState(node) != NodeState::kUp) {
    return fmt::format("{} is {}", name, node.state());
  }
  // A node that does not publish its load still accepts manual migrations.
  std::string closed = balancer::WhyClosed(node.load().switches() &
                                           ~std::uint32_t{balancer::kQuiet});
  if (!closed.empty()) {
    return fmt::format("{}: {}", name, closed);
  }
  const auto& moves = process.history.moves();
  auto last = std::find_if(moves.rbegin(), moves.rend(),
                           [&name](const Hop& hop) { return hop.to == name; });
  bool smaller = process.memory < process.memory_at_last_attempt -
                                      process.memory_at_last_attempt / 10;
  if (last != moves.rend() && !last->moved && !smaller) {
    return last->reason;
  }
  std::uint64_t free =
      std::min(node.load().memory_free(), node.info().memory_total());
  return node.has_load() && free != 0 && process.memory > free
             ? fmt::format("it needs {}, and {} has {} free",
                           FormatSize(process.memory), name, FormatSize(free))
             : "";
}

std::string NoteOfCpu(const wire::NodeInfo& home, const wire::NodeInfo& node) {
  auto more = ExtraCpuFeatures(home.cpu_features(), node.cpu_features());
  return more.empty()
             ? ""
             : fmt::format(
                   "second choice: its CPU has features that the home node "
                   "lacks ({}), and code generated there may depend on them",
                   FormatFeatureList(more));
}

}  // namespace

void AddNodeEligibility(const wire::NodesResponse& nodes,
                        const MigrationCandidate& process,
                        wire::WhyResponse& why) {
  for (int i = 1; i < nodes.nodes_size(); ++i) {
    auto& place = *why.add_places();
    place.set_node(nodes.nodes(i).info().name());
    place.set_closed(WhyIneligible(nodes.nodes(i), process));
    place.set_note(NoteOfCpu(nodes.nodes(0).info(), nodes.nodes(i).info()));
  }
}

std::string WhyNoEligibleNode(const wire::WhyResponse& why) {
  std::string all;
  for (const auto& place : why.places()) {
    if (place.closed().empty()) {
      return "";
    }
    all += (all.empty() ? "" : "; ") + place.closed();
  }
  return all.empty() ? "there is no other node" : all;
}

}  // namespace ssi
