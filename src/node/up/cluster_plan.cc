#include "node/up/cluster_plan.h"

#include <algorithm>
#include <utility>

namespace ssi::up {

ClusterPlan::ClusterPlan(SavedCluster saved, std::vector<Host> named,
                         DaemonSettings given)
    : before_(std::move(saved)),
      named_(std::move(named)),
      given_(std::move(given)) {
  if (!named_.empty()) {
    if (!before_.is_up) {
      before_ = SavedCluster();  // replaced rather than extended
    }
    before_.DropFailed(named_);
  }
  cluster_ = before_;
  cluster_.is_up = true;
  cluster_.Add(named_);
  Apply(cluster_.defaults);
  for (auto& node : cluster_.nodes) {
    if (AppliesTo(node.host)) {
      Apply(node.settings);
    }
  }
  // Replacing the local ssid recalls the guests of all hosts, so the command
  // must concern all of them.
  if (!std::ranges::all_of(cluster_.nodes, [this](const auto& node) {
        return AppliesTo(node.host);
      })) {
    return;
  }
  Apply(cluster_.home);
  if (!named_.empty() && ClusterWideOptions(given_.options).empty()) {
    cluster_.home.options = before_.home.options;
  } else if (!given_.options.empty()) {
    home_source_ = OptionSource::kGiven;
  }
}

bool ClusterPlan::AppliesTo(const Host& host) const {
  return named_.empty() ||
         std::ranges::any_of(
             named_, [&host](const Host& named) { return named.SameAs(host); });
}

void ClusterPlan::Apply(DaemonSettings& settings) const {
  if (given_.port != 0) {
    settings.port = given_.port;
  }
  if (!given_.options.empty()) {
    settings.options = given_.options;
  }
}

OptionSource ClusterPlan::SourceFor(const Host& host) const {
  return AppliesTo(host) && !given_.options.empty() ? OptionSource::kGiven
                                                    : OptionSource::kSaved;
}

bool ClusterPlan::LeavesHomeBehind() const {
  return std::ranges::any_of(
      ClusterWideOptions(given_.options), [this](const std::string& word) {
        return word != "--accept-jobs" &&
               !std::ranges::contains(cluster_.home.options, word);
      });
}

SavedCluster ClusterPlan::Provisional() {
  SavedCluster begun = cluster_;
  begun.defaults = before_.defaults;
  for (auto& node : begun.nodes) {
    if (node.state == SavedCluster::State::kNothing) {
      node.state = SavedCluster::State::kMaybe;
    } else {
      node.settings = before_.Find(node.host)->settings;
    }
  }
  return begun;
}

void ClusterPlan::Reject(const Host& host) {
  if (!AppliesTo(host) || given_ == DaemonSettings()) {
    return;
  }
  cluster_.defaults = before_.defaults;
  if (const auto* known = before_.Find(host)) {
    cluster_.Find(host)->settings = known->settings;
  } else {
    std::erase_if(cluster_.nodes,
                  [&host](const auto& node) { return node.host.SameAs(host); });
  }
}

}  // namespace ssi::up
