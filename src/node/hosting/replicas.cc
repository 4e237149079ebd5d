#include "node/hosting/replicas.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "balancer/events.h"
#include "base/paths.h"

namespace ssi {

namespace {

// One directory per node, since several nodes may share a home directory.
std::string ReplicaDirectoryOf(const std::string& node) {
  auto state = StateDir();
  return state ? fmt::format("{}/replicas/{}", *state, node) : "";
}

ReplicaSender::Hooks HooksOf(const std::string& self, Peers& peers) {
  ReplicaSender::Hooks hooks;
  hooks.nodes = [self, &peers](const std::string& job) {
    wire::NodesResponse nodes;
    peers.List(nodes);
    std::vector<std::string> up;
    for (const auto& node : nodes.nodes()) {
      const std::string& name = node.info().name();
      if (name != self && peers.IsUp(name)) {
        up.push_back(name);
      }
    }
    // The order is stable for a job and differs between jobs.
    std::sort(up.begin(), up.end(), [&job](const auto& one, const auto& two) {
      return balancer::IdOf(job + one) < balancer::IdOf(job + two);
    });
    return up;
  };
  hooks.ask = [&peers](const std::string& node, wire::Request request,
                       Links::OnResponse on_response) {
    peers.Ask(node, std::move(request), std::move(on_response));
  };
  return hooks;
}

}  // namespace

Replicas::Replicas(Loop& loop, const std::string& node, Peers& peers)
    : peers_(peers),
      store_(loop, ReplicaDirectoryOf(node)),
      sender_(node, HooksOf(node, peers)) {}

void Replicas::AddTo(wire::JobsResponse& jobs) const {
  const int own = jobs.jobs_size();
  store_.List(jobs);
  for (int i = own; i < jobs.jobs_size(); ++i) {
    jobs.mutable_jobs(i)->set_home_is_up(peers_.IsUp(jobs.jobs(i).home()));
  }
}

}  // namespace ssi
