#ifndef SSI_BALANCER_HISTORY_H_
#define SSI_BALANCER_HISTORY_H_

#include <cstdint>
#include <vector>

#include "balancer/events.h"

namespace ssi::balancer {

// The newest events of the cluster, in an order that is the same on all nodes:
// whatever way and however often they come, the same ones make the same
// history.
//
// An event ("n3 is down: does not answer") is the same one wherever it is seen
// if node, incarnation, round and state are the same. Each has a number above
// that of all events that its teller knew (Lamport), and of several tellers the
// one with the least number is believed.
class History {
 public:
  static constexpr std::size_t kMost = 1000;

  // True if it is new, or better told than before.
  bool Add(const Event& event);
  [[nodiscard]] const Event* Find(NodeId node, Version version,
                                  State state) const;
  [[nodiscard]] const std::vector<Event>& events() const { return events_; }
  // For an event that comes after all of these.
  [[nodiscard]] std::uint64_t NextOrder() const;
  // The same for the same history.
  [[nodiscard]] std::uint64_t digest() const { return digest_; }

 private:
  void Erase(std::vector<Event>::const_iterator event);

  std::vector<Event> events_;  // by order, then by who and what
  std::uint64_t digest_ = 0;
};

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_HISTORY_H_
