#include "node/membership/event_log.h"

#include <algorithm>

#include <fmt/format.h>

namespace ssi {

std::string EventLog::NameOfNode(balancer::NodeId node) const {
  const auto* info = info_of_(node);
  return info != nullptr ? info->name() : fmt::format("{:x}", Raw(node));
}

void EventLog::Put(const balancer::Event& event,
                   wire::EventsResponse& out) const {
  auto& added = *out.add_events();
  added.set_time(InSeconds(event.at));
  added.set_node(NameOfNode(event.node));
  added.set_incarnation(event.version.incarnation);
  added.set_state(balancer::NameOf(event.state));
  added.set_reason(balancer::NameOf(event.reason));
  added.set_by(NameOfNode(event.by));
  added.set_order(event.order);
}

// Sorts by wall-clock time for readability. The times come from several clocks;
// ties keep the order of the history.
wire::EventsResponse EventLog::All(const balancer::History& history) const {
  auto events = history.events();
  std::ranges::stable_sort(events, {}, &balancer::Event::at);
  wire::EventsResponse all;
  for (const auto& event : events) {
    Put(event, all);
  }
  return all;
}

wire::EventsResponse EventLog::News(const std::vector<balancer::Event>& events,
                                    const balancer::History& history) {
  wire::EventsResponse news;
  for (const auto& event : events) {
    if (told_.insert(KeyOf(event)).second) {
      Put(event, news);
    }
  }
  if (told_.size() > 2 * balancer::History::kMaxEvents) {
    told_.clear();
    for (const auto& event : history.events()) {
      told_.insert(KeyOf(event));
    }
  }
  return news;
}

}  // namespace ssi
