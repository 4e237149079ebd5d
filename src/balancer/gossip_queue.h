// Queue of membership events waiting to be gossiped (SWIM's dissemination
// component). Membership piggybacks them on its datagrams.
#ifndef SSI_BALANCER_GOSSIP_QUEUE_H_
#define SSI_BALANCER_GOSSIP_QUEUE_H_

#include <cstddef>
#include <vector>

#include "balancer/events.h"

namespace ssi::balancer {

// Each event is sent often enough to reach all nodes with high probability. The
// events sent least often go first.
class GossipQueue {
 public:
  void Add(const Event& event);
  // Returns up to `most` events for one datagram, at most `introductions` of
  // which need a name and an address. An event is dropped after `times`
  // transmissions.
  [[nodiscard]] std::vector<Event> Take(std::size_t most,
                                        std::size_t introductions,
                                        std::size_t times);
  [[nodiscard]] std::size_t size() const { return items_.size(); }

 private:
  struct Item {
    Event event;
    std::size_t told = 0;
  };

  std::vector<Item> items_;  // sorted by transmission count
};

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_GOSSIP_QUEUE_H_
