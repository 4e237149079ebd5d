#include "balancer/gossip_queue.h"

#include <algorithm>

namespace ssi::balancer {

void GossipQueue::Add(const Event& event) {
  // Only the latest suspicion or refutation matters, whereas every user-visible
  // event must reach all nodes. A superseding report of an event replaces the
  // old one.
  std::erase_if(items_, [&](const Item& item) {
    const Event& old = item.event;
    return old.node == event.node &&
           ((!IsUserVisible(old.reason) && old.version <= event.version) ||
            (old.version == event.version && old.state == event.state));
  });
  items_.insert(items_.begin(), Item{event});
}

std::vector<Event> GossipQueue::Take(std::size_t most,
                                     std::size_t introductions,
                                     std::size_t times) {
  std::vector<Event> taken;
  for (auto& item : items_) {
    if (taken.size() == most) {
      break;
    }
    if (Introduces(item.event.reason)) {
      if (introductions == 0) {
        continue;
      }
      --introductions;
    }
    taken.push_back(item.event);
    ++item.told;
  }
  std::erase_if(items_, [&](const Item& item) { return item.told >= times; });
  std::ranges::stable_sort(items_, {}, &Item::told);
  return taken;
}

}  // namespace ssi::balancer
