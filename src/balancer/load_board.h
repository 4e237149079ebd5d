#ifndef SSI_BALANCER_LOAD_BOARD_H_
#define SSI_BALANCER_LOAD_BOARD_H_

#include <cstdint>
#include <vector>

#include "balancer/events.h"
#include "base/clock.h"

namespace ssi::balancer {

// What changes of a node from second to second. What does not during an
// incarnation is told once, with its name.
struct Load {
  float runnable = 0;      // threads that compute or wait for a CPU, average
  float owner = 0;         // of these, the ones that are not ours
  float speed = 1;         // of one CPU; 1: a standard one
  float cpu_pressure = 0;  // PSI "some", part of the time, 0 to 1
  float memory_pressure = 0;
  std::uint16_t cpus = 1;
  std::uint16_t guests = 0;
  std::uint16_t jobs = 0;
  std::uint16_t switches = 0;      // bits of the policy
  std::uint64_t memory_total = 0;  // bytes
  std::uint64_t memory_free = 0;
  friend bool operator==(const Load&, const Load&) = default;
};

// With its age, since clocks differ.
struct AgedLoad {
  NodeId node{};
  Nanos age{};
  Load load;
};

// The newest loads that a node has heard of. Each datagram carries the newest
// few on (Amar, Barak, Drezner and Okun, "Randomized gossip algorithms for
// maintaining a distributed bulletin board with guaranteed age properties",
// 2009). What comes in is so many loads a second in a cluster of any size, so
// that a large one is known by its newest part, which changes all the time.
//
// A datagram has the sender's own load and the seven newest that it knows, each
// with its age. A node keeps the newest 128, and the policy looks among the
// newest 32, which are seconds old.
class LoadBoard {
 public:
  // Loads that a datagram takes, the sender's own included: a cluster of ten
  // fills it as one of thousands does.
  static constexpr std::size_t kWindow = 8;
  // Loads that are kept.
  static constexpr std::size_t kPlaces = 128;
  // Among so many of the newest a process's place is looked for: all of them
  // are new in a cluster of any size.
  static constexpr std::size_t kCandidates = 32;

  explicit LoadBoard(NodeId self) : self_(self) {}

  void SetOwn(const Load& load, Nanos now);
  void Merge(const std::vector<AgedLoad>& loads, Nanos now);
  // Of a node that is down.
  void Forget(NodeId node);
  // For a datagram to `to`, this node's own first.
  [[nodiscard]] std::vector<AgedLoad> Window(NodeId to, Nanos now) const;
  // The newest `most` of other nodes, newest first.
  [[nodiscard]] std::vector<AgedLoad> Newest(std::size_t most, Nanos now) const;

 private:
  struct Entry {
    NodeId node{};
    Nanos measured{};  // on this node's clock
    Load load;
  };

  void Put(const Entry& entry);
  void Add(std::size_t most, NodeId except, Nanos now,
           std::vector<AgedLoad>& loads) const;

  NodeId self_;
  Entry own_;
  std::vector<Entry> entries_;  // newest first
};

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_LOAD_BOARD_H_
