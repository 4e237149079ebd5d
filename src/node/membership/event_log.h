// Converts membership events (balancer/history.h) into messages with node
// names, for `ssictl events` and subscribed programs. Used by Peers.
#ifndef SSI_NODE_MEMBERSHIP_EVENT_LOG_H_
#define SSI_NODE_MEMBERSHIP_EVENT_LOG_H_

#include <compare>
#include <set>
#include <vector>

#include "balancer/history.h"
#include "node/membership/gossip_wire.h"
#include "proto/control.pb.h"

namespace ssi {

class EventLog {
 public:
  explicit EventLog(InfoOf info_of) : info_of_(std::move(info_of)) {}

  [[nodiscard]] wire::EventsResponse All(
      const balancer::History& history) const;
  // Returns the events not reported before. Membership emits an event again
  // when it learns that another node observed it first.
  wire::EventsResponse News(const std::vector<balancer::Event>& events,
                            const balancer::History& history);

 private:
  struct Key {
    balancer::NodeId node{};
    balancer::Version version;
    balancer::State state{};
    friend auto operator<=>(const Key&, const Key&) = default;
  };
  static Key KeyOf(const balancer::Event& event) {
    return {event.node, event.version, event.state};
  }
  void Put(const balancer::Event& event, wire::EventsResponse& out) const;
  [[nodiscard]] std::string NameOfNode(balancer::NodeId node) const;

  InfoOf info_of_;
  std::set<Key> told_;
};

}  // namespace ssi

#endif  // SSI_NODE_MEMBERSHIP_EVENT_LOG_H_
