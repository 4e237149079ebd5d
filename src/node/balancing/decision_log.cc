#include "node/balancing/decision_log.h"

#include <algorithm>

#include <fmt/format.h>

namespace ssi {

void DecisionLog::Push(Entry entry) {
  bool again = !entries_.empty() && entries_.back().kind == entry.kind &&
               entries_.back().to == entry.to;
  entry.decision.set_times(again ? entries_.back().decision.times() + 1 : 1);
  if (again) {
    entries_.pop_back();
  }
  entries_.push_back(std::move(entry));
  if (entries_.size() > kMaxEntries) {
    entries_.pop_front();
  }
}

void DecisionLog::Add(const balancer::Finding& finding,
                      const balancer::ProcessView& process, Nanos real) {
  Entry entry{finding.kind, finding.to, {}};
  auto& decision = entry.decision;
  decision.set_time(InSeconds(real));
  decision.set_text(finding.to.empty()
                        ? fmt::format("stays: {}", finding.why)
                        : fmt::format("to {}: {}", finding.to, finding.why));
  decision.set_work(process.work);
  decision.set_memory(process.memory);
  decision.set_calls(process.home_calls);
  for (std::size_t i = 0; i < std::min(kMaxNodes, finding.nodes.size()); ++i) {
    const auto& candidate = finding.nodes[i];
    auto& node = *decision.add_nodes();
    node.set_node(candidate.node);
    node.set_cost(candidate.cost);
    node.set_speed(candidate.speed);
    node.set_closed(candidate.closed);
  }
  Push(std::move(entry));
}

void DecisionLog::AddRefusal(const std::string& text, Nanos real) {
  // This entry matches no finding, so the next finding starts a new entry.
  Entry entry{balancer::Finding::Kind::kShouldMigrate, text, {}};
  entry.decision.set_time(InSeconds(real));
  entry.decision.set_text(text);
  Push(std::move(entry));
}

void DecisionLog::List(wire::WhyResponse& why) const {
  for (const auto& entry : entries_) {
    *why.add_decisions() = entry.decision;
  }
}

}  // namespace ssi
