#include "node/allocation/suspension_announcer.h"

#include <utility>

namespace ssi {

void SuspensionAnnouncer::Announce(const wire::Suspension& suspension) {
  ++announcements_;
  *request_.mutable_suspension() = suspension;
  wire::NodesResponse nodes;
  peers_.List(nodes);
  const std::string& own_job = nodes.nodes(0).info().batch_job();
  for (const wire::NodeStatus& node : nodes.nodes()) {
    // Hundreds of nodes that are suspended together must not all connect to
    // each other.
    const bool may_be_home =
        node.load().jobs() > 0 ||
        (node.info().pool_tag().empty() &&
         (own_job.empty() || node.info().batch_job() != own_job));
    if (may_be_home) {
      untold_.insert(node.info().name());
    }
  }
  Retry();
}

void SuspensionAnnouncer::Retry() {
  for (const std::string& node : std::exchange(untold_, {})) {
    if (!peers_.IsUp(node)) {
      continue;
    }
    peers_.Ask(node, request_,
               [this, node, number = announcements_](const auto& response) {
                 if (!response && number == announcements_) {
                   untold_.insert(node);
                 }
               });
  }
}

}  // namespace ssi
