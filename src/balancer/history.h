// Replicated log of the latest membership events, ordered by Lamport timestamp.
// Membership maintains it, and the daemon's EventLog presents it to users.
#ifndef SSI_BALANCER_HISTORY_H_
#define SSI_BALANCER_HISTORY_H_

#include <cstdint>
#include <vector>

#include "balancer/events.h"

namespace ssi::balancer {

// The same set of events yields the same history on every node, regardless of
// delivery order and duplicates.
//
// An event ("n3 is down: does not answer") is identified by node, incarnation,
// round and state. Its timestamp exceeds those of all events that its reporter
// knew. Among several reports of one event, the lowest timestamp wins.
class History {
 public:
  static constexpr std::size_t kMaxEvents = 1000;

  // Returns true if the event is new or supersedes a known report of it.
  bool Add(const Event& event);
  [[nodiscard]] const Event* Find(NodeId node, Version version,
                                  State state) const;
  [[nodiscard]] const std::vector<Event>& events() const { return events_; }
  // Returns a timestamp later than those of all known events.
  [[nodiscard]] std::uint64_t NextOrder() const;
  // Equal histories have equal digests.
  [[nodiscard]] std::uint64_t digest() const { return digest_; }

 private:
  void Erase(std::vector<Event>::const_iterator event);

  std::vector<Event> events_;  // sorted by order, reporter and subject
  std::uint64_t digest_ = 0;
};

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_HISTORY_H_
