#include "ssictl_ends_soon.h"

#include <algorithm>
#include <future>
#include <memory>
#include <string>
#include <vector>

#include "base/paths.h"
#include "node/control/control_client.h"
#include "node/up/allocation.h"
#include "proto/states.h"
#include "proto/task_numbers.h"
#include "ssictl_ask.h"

namespace ssi {

namespace {

// Exit status if a running job or guest will be lost.
constexpr int kLossStatus = 3;

// Returns the nodes that are about to shut down: those of the current batch
// allocation, or the local node if there is no allocation or it has no cluster.
Result<std::vector<std::string>> EndingNodes(bool all) {
  wire::Request request;
  request.mutable_nodes();
  SSI_ASSIGN(auto response, AskDaemon(ControlSocketPaths(), request));
  SSI_ASSIGN(auto allocation,
             up::FindAllocation(up::CurrentBatchEnvironment()));
  std::vector<std::string> nodes;
  for (const auto& node : response.nodes().nodes()) {
    const std::string& name = node.info().name();
    if (GetState(node) == NodeState::kUp &&
        (all || (allocation && allocation->Find(name) != nullptr))) {
      nodes.push_back(name);
    }
  }
  if (nodes.empty()) {
    nodes.push_back(response.nodes().nodes(0).info().name());
  }
  return nodes;
}

// Prints the fate of a job, or of a guest that has not left.
int PrintOne(const std::string& node, const wire::JobStatus& job) {
  const auto& saved = job.checkpoints();
  const std::string name =
      fmt::format("{}: {} ({})", node, job.pid(), job.command());
  if (job.pid() >= proto::kFirstTaskNumber) {
    (void)PrintLine(name +
                    ": was not saved: this direct task starts again unless it "
                    "ends in time");
    return kLossStatus;
  }
  if (job.home() != node) {
    (void)PrintLine(fmt::format("{}: will be lost: it has not gone home to {}",
                                name, job.home()));
    return kLossStatus;
  }
  if (saved.folder().empty()) {
    (void)PrintLine(name + ": will be lost: it runs without --checkpoint");
    return kLossStatus;
  }
  if (!saved.failure().empty() || saved.newest() == 0) {
    (void)PrintLine(fmt::format(
        "{}: was not saved now: {}{}", name,
        saved.failure().empty() ? "it has just begun" : saved.failure(),
        saved.newest() == 0 ? ""
                            : fmt::format("; there is checkpoint {}/{}",
                                          saved.folder(), saved.newest())));
    return kLossStatus;
  }
  return PrintLine(
      fmt::format("{}: saved in {}/{}", name, saved.folder(), saved.newest()));
}

int Print(const std::string& node, const Result<wire::Response>& response) {
  if (!response) {
    return Complain(fmt::format("{}: {}", node, response.error().message));
  }
  int status = 0;
  for (const auto& job : response->jobs().jobs()) {
    status = std::max(status, PrintOne(node, job));
  }
  return status;
}

// Notifies the nodes in parallel, because they all have the same deadline.
int SendEndsSoon(bool all) {
  auto nodes = EndingNodes(all);
  if (!nodes) {
    return Complain(nodes.error().message);
  }
  std::vector<std::future<Result<wire::Response>>> answers;
  for (const auto& node : *nodes) {
    answers.push_back(std::async(std::launch::async, [node] {
      wire::Request request;
      request.set_at(node);
      request.mutable_ends_soon();
      return AskDaemon(ControlSocketPaths(), request, kSlowRequestTimeout);
    }));
  }
  int status = 0;
  for (std::size_t i = 0; i < answers.size(); ++i) {
    status = std::max(status, Print((*nodes)[i], answers[i].get()));
  }
  return status;
}

}  // namespace

void AddEndsSoon(CLI::App& app, int& status) {
  auto all = std::make_shared<bool>(false);
  auto* ends_soon = app.add_subcommand(
      "ends-soon",
      "Prepare for the end of an allocation. Guests on its nodes (or on this "
      "node) return home, and jobs with checkpoints are saved now.");
  ends_soon->add_flag("--all", *all, "All nodes of the cluster");
  ends_soon->callback([all, &status] { status = SendEndsSoon(*all); });
}

}  // namespace ssi
