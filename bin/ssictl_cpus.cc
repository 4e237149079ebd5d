#include "ssictl_cpus.h"

#include <algorithm>
#include <memory>
#include <set>
#include <string>

#include "balancer/switches.h"
#include "base/paths.h"
#include "node/control/control_client.h"
#include "proto/states.h"
#include "slurm/workers/future_workers.h"
#include "ssictl_ask.h"
#include "tasks/batch/slots.h"

namespace ssi {

namespace {

struct CpusOptions {
  bool direct = false;
  bool json = false;
  std::set<std::string> near;
};

// `nodes` begins with this node.
std::size_t DirectCpus(const wire::NodesResponse& nodes,
                       const CpusOptions& options) {
  const auto& near = options.near;
  // Tasks wait for a full node, and need no load report.
  constexpr std::uint32_t kHarmless = balancer::kFull | balancer::kQuiet;
  std::size_t cpus = 0;
  std::set<std::string> counted;
  for (const auto& node : nodes.nodes()) {
    std::uint32_t switches = node.load().switches();
    if (&node == &nodes.nodes(0)) {
      switches &= ~std::uint32_t{balancer::kLoginNode};
    }
    const bool is_allowed = near.empty() ? &node != &nodes.nodes(0)
                                         : near.contains(node.info().name());
    if (is_allowed && GetState(node) == NodeState::kUp &&
        (switches & balancer::kTakesTasks) != 0 &&
        balancer::WhyClosed(switches & ~kHarmless).empty()) {
      cpus += static_cast<std::size_t>(node.info().cpus_size());
      counted.insert(node.info().name());
    }
  }
  // The JSON field counts only the CPUs that exist.
  if (near.empty() && !options.json) {
    const auto future = workers::FutureSlotsOf(nodes, 1, counted);
    cpus += future.count;
    for (const std::string& warning : future.warnings) {
      (void)Complain(warning);
    }
  }
  return cpus;
}

Result<std::size_t> CountClusterCpus(const CpusOptions& options) {
  wire::Request request;
  request.mutable_nodes();
  SSI_ASSIGN(const auto response, AskDaemon(ControlSocketPaths(), request));
  wire::NodesResponse chosen;
  *chosen.mutable_pools() = response.nodes().pools();
  std::set<std::string> unknown = options.near;
  for (const auto& node : response.nodes().nodes()) {
    if (unknown.erase(node.info().name()) > 0 || options.near.empty() ||
        chosen.nodes().empty()) {
      *chosen.add_nodes() = node;
    }
  }
  if (!unknown.empty()) {
    return Fail(ErrorCode::kInvalid,
                "no node {} in this cluster (see ssictl nodes)",
                *unknown.begin());
  }
  const std::size_t cpus =
      options.direct ? DirectCpus(chosen, options) : batch::SlotsOf(chosen, "");
  if (cpus == 0 && !options.json) {
    return Fail(ErrorCode::kDenied,
                "no node takes direct tasks now (see ssictl nodes, and ssid "
                "--accept-jobs)");
  }
  return cpus;
}

int PrintCpus(const CpusOptions& options) {
  const auto cpus = CountClusterCpus(options);
  if (!cpus) {
    // To make and xargs, no number or 0 would mean no limit.
    if (!options.json) {
      (void)PrintLine("1");
    }
    return Complain(cpus.error().message);
  }
  return PrintLine(options.json ? fmt::format(R"({{"cpus": {}}})", *cpus)
                                : std::to_string(*cpus));
}

}  // namespace

void AddCpus(CLI::App& app, int& status) {
  auto options = std::make_shared<CpusOptions>();
  auto* cpus =
      app.add_subcommand("cpus", "Print the number of CPUs that jobs can use");
  cpus->add_flag("--direct", options->direct,
                 "Count only the other nodes that take direct tasks, and the "
                 "workers that pools may get");
  cpus->add_option("--near", options->near,
                   "Of the other nodes, count only these")
      ->delimiter(',')
      ->type_name("NODES");
  cpus->add_flag("--json", options->json, "Print JSON");
  cpus->callback([options, &status] { status = PrintCpus(*options); });
}

}  // namespace ssi
