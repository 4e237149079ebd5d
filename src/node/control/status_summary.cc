#include "node/control/status_summary.h"

#include <algorithm>
#include <span>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "proto/direct_totals.h"
#include "proto/pool_text.h"
#include "proto/states.h"

namespace ssi {

namespace {

// Returns the first few names of the nodes for which `is` holds.
template <typename Test>
std::string SomeNodes(const wire::NodesResponse& nodes, const Test& is) {
  constexpr std::size_t kShown = 4;
  std::vector<std::string> names;
  for (const auto& node : nodes.nodes()) {
    if (is(node)) {
      names.push_back(node.info().name().empty() ? node.info().address()
                                                 : node.info().name());
    }
  }
  const std::size_t shown = std::min(kShown, names.size());
  return fmt::format("{}{}", fmt::join(std::span(names).first(shown), ", "),
                     shown == names.size()
                         ? ""
                         : fmt::format(" and {} more", names.size() - shown));
}

std::vector<std::string> Problems(const StatusFacts& facts) {
  std::vector<std::string> problems;
  auto add = [&](const char* what, const char* remedy, const auto& is) {
    if (const std::string names = SomeNodes(facts.nodes, is); !names.empty()) {
      problems.push_back(fmt::format("{}: {} ({})", what, names, remedy));
    }
  };
  using Node = const wire::NodeStatus&;
  add("not up", "`ssictl events` says why; `ssictl up` restarts nodes",
      [](Node node) {
        return GetState(node) != NodeState::kUp && !node.suspended() &&
               node.info().pool_tag().empty();
      });
  add("another release", "`ssictl up` upgrades", [&facts](Node node) {
    return GetState(node) == NodeState::kUp &&
           node.info().version() != facts.release;
  });
  add("no sandbox for guests", "run `ssictl check` there", [](Node node) {
    return GetState(node) == NodeState::kUp && node.info().sandbox() == "none";
  });
  if (!facts.why_no_criu.empty()) {
    problems.push_back("no checkpoints: " + facts.why_no_criu);
  }
  return problems;
}

const char* NextStep(const StatusFacts& facts, int nodes_up, bool has_work) {
  if (!facts.nodes.pools().empty()) {
    return "`ssirun --direct CMD` runs on a worker; `ssictl workers log` has "
           "the decisions.";
  }
  if (facts.has_submitted_jobs && nodes_up < 2) {
    return "`ssictl tasks` lists the jobs of ssibatch, and `ssictl why ID` "
           "explains one.";
  }
  if (facts.nodes.nodes().empty()) {
    return facts.has_slurm
               ? "`ssibatch SCRIPT` submits a job that may outlast Slurm's "
                 "time limit."
               : "`ssictl up HOST...` starts a cluster, and `ssictl local up` "
                 "a trial one.";
  }
  if (nodes_up < 2) {
    return "`ssictl up HOST...` adds nodes.";
  }
  return has_work ? "`ssictl ps` shows where each process runs, and `ssictl "
                    "why PID` why."
                  : "`ssirun CMD` starts a job, and `ssirun -q FILE` one for "
                    "each line.";
}

}  // namespace

std::string StatusSummary(const StatusFacts& facts) {
  if (facts.nodes.nodes().empty()) {
    return fmt::format("No ssid runs on this machine.\n\nNext: {}\n",
                       NextStep(facts, 0, false));
  }
  int up = 0;
  int cpus = 0;
  double load = 0;
  for (const auto& node : facts.nodes.nodes()) {
    if (GetState(node) == NodeState::kUp) {
      ++up;
      cpus += node.info().cpus_size();
      load += node.load().runnable();
    }
  }
  int jobs = 0;
  unsigned processes = 0;
  unsigned away = 0;
  unsigned waiting = 0;
  for (const auto& job : facts.jobs.jobs()) {
    jobs += job.is_replica() ? 0 : 1;
    processes += job.processes();
    away += job.away();
    waiting += job.waiting();
  }
  const wire::NodeStatus& self = facts.nodes.nodes(0);
  std::string text = fmt::format(
      "this node:  {}, ssi {}; guests: {}\n"
      "nodes:      {} of {} up; CPUs: {}, load {:.1f}\n"
      "jobs here:  {}; processes: {}, of which {} on other nodes\n",
      self.info().name(), self.info().version(), self.load().guests(), up,
      facts.nodes.nodes_size(), cpus, load, jobs, processes, away);
  if (waiting > 0) {
    text += fmt::format("waiting:    {} of them, for a CPU\n", waiting);
  }
  const auto direct = proto::SumDirectBatches(facts.jobs.batches());
  if (direct.batches > 0) {
    text += "direct:     " + direct.Text() + "\n";
  }
  for (const auto& pool : facts.nodes.pools()) {
    text += "workers:    " + proto::PoolSummary(pool) + "\n";
    for (const auto& worker : pool.workers()) {
      text += "              " + proto::WorkerSummary(worker) + "\n";
    }
  }
  for (const std::string& problem : Problems(facts)) {
    text += "problem:    " + problem + "\n";
  }
  return fmt::format("{}\nNext: {}\n", text,
                     NextStep(facts, up, jobs > 0 || direct.batches > 0));
}

}  // namespace ssi
