#include "tasks/home/node_health.h"

namespace ssi::tasks {

void NodeHealth::OnFailed(std::uint64_t task, const std::string& node) {
  failures_[task][node] = nodes_[node].successes;
}

std::vector<std::string> NodeHealth::OnSucceeded(std::uint64_t task,
                                                 const std::string& node) {
  if (const auto known = nodes_.find(node); known != nodes_.end()) {
    known->second = {known->second.successes + 1, 0};
  }
  std::vector<std::string> bad;
  if (const auto failures = failures_.extract(task)) {
    for (const auto& [name, successes] : failures.mapped()) {
      Node& other = nodes_[name];
      if (other.successes == successes && ++other.blame >= kBadAfter) {
        other.blame = 0;
        bad.push_back(name);
      }
    }
  }
  return bad;
}

bool NodeHealth::HasFailedOn(std::uint64_t task,
                             const std::string& node) const {
  const auto found = failures_.find(task);
  return found != failures_.end() && found->second.contains(node);
}

}  // namespace ssi::tasks
