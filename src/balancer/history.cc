#include "balancer/history.h"

#include <algorithm>
#include <tuple>

namespace ssi::balancer {

namespace {

auto SortKey(const Event& event) {
  return std::tuple(event.order, event.by, event.node, event.version,
                    event.state);
}

std::uint64_t DigestOf(const Event& event) {
  std::uint64_t digest = Mix(event.order, Raw(event.by));
  digest = Mix(digest, Raw(event.node));
  digest = Mix(digest, event.version.incarnation);
  digest = Mix(digest, event.version.round);
  return Mix(digest, static_cast<std::uint64_t>(event.state));
}

}  // namespace

const Event* History::Find(NodeId node, Version version, State state) const {
  // Most lookups are for recent events.
  auto found =
      std::find_if(events_.rbegin(), events_.rend(), [&](const Event& event) {
        return event.node == node && event.version == version &&
               event.state == state;
      });
  return found == events_.rend() ? nullptr : &*found;
}

void History::Erase(std::vector<Event>::const_iterator event) {
  digest_ -= DigestOf(*event);
  events_.erase(event);
}

bool History::Add(const Event& event) {
  if (events_.size() == kMaxEvents &&
      SortKey(event) < SortKey(events_.front())) {
    return false;  // it would be evicted at once
  }
  if (const Event* known = Find(event.node, event.version, event.state)) {
    if (SortKey(*known) <= SortKey(event)) {
      return false;
    }
    Erase(events_.begin() + (known - events_.data()));
  }
  auto place = std::ranges::upper_bound(events_, SortKey(event), {}, SortKey);
  events_.insert(place, event);
  digest_ += DigestOf(event);
  if (events_.size() > kMaxEvents) {
    Erase(events_.begin());
  }
  return true;
}

std::uint64_t History::NextOrder() const {
  return events_.empty() ? 1 : events_.back().order + 1;
}

}  // namespace ssi::balancer
