#include <set>

#include "base/paths.h"
#include "node/control/control_client.h"
#include "node/up/leave_all.h"
#include "node/up/slurm_up.h"
#include "node/up/start_ssid.h"
#include "proto/states.h"

namespace ssi::up {

namespace {

// Returns the job's nodes that are up, except the local one.
Result<std::set<std::string>> OthersUp(const Allocation& allocation) {
  wire::Request request;
  request.mutable_nodes();
  SSI_ASSIGN(auto answer, AskDaemon(ControlSocketPaths(), request));
  std::set<std::string> names;
  for (const auto& node : answer.nodes().nodes()) {
    if (GetState(node) == NodeState::kUp &&
        allocation.Find(node.info().name()) != nullptr) {
      names.insert(node.info().name());
    }
  }
  names.erase(answer.nodes().nodes(0).info().name());
  return names;
}

}  // namespace

Result<bool> BringDownInSlurm(const Allocation& allocation,
                              const DownOptions& options, Report& report) {
  SSI_ASSIGN(auto home, FindSsid());
  if (!home) {
    report.Line("no cluster started by ssictl up is running here");
    return true;
  }
  SSI_ASSIGN(auto others, OthersUp(allocation));
  bool good = true;
  Loop loop;
  LeaveAll::Hooks hooks;
  hooks.on_left = [&](const std::string& node, const auto& lost) {
    report.Line(fmt::format("node {} has left", node));
    for (const auto& one : lost) {
      report.Failure("did not go home: " + one);
      good = false;
    }
  };
  hooks.on_end = [&](const std::set<std::string>& stayed) {
    for (const auto& node : stayed) {
      report.Failure(node +
                     ": does not answer; it will stop when the job ends");
      good = false;
    }
    loop.stop();
  };
  const LeaveAll leave(loop, others, options.limit_seconds, std::move(hooks));
  report.Progress(leave.Progress());
  loop.run();
  // Under salloc, the submit host's ssid may predate the job.
  if (IsStartedHere(*home) || !allocation.here.empty()) {
    SSI_TRY(EndSsid(*home, options.limit_seconds));
    report.Line("this machine: its ssid has stopped");
  }
  return good;
}

}  // namespace ssi::up
