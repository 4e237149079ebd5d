// Gossip-based bulletin board of recent node loads. Peers (and the simulator)
// piggyback its entries on membership datagrams; the balancer picks migration
// targets from them.
#ifndef SSI_BALANCER_LOAD_BOARD_H_
#define SSI_BALANCER_LOAD_BOARD_H_

#include <cstdint>
#include <vector>

#include "balancer/events.h"
#include "base/clock.h"

namespace ssi::balancer {

// The properties of a node that change from second to second. Those that are
// fixed for an incarnation are sent once, with the node's name.
struct Load {
  float runnable = 0;      // average number of runnable threads
  float owner = 0;         // the part that does not belong to ssi
  float speed = 1;         // per CPU; 1 is the reference CPU
  float cpu_pressure = 0;  // PSI "some", from 0 to 1
  float memory_pressure = 0;
  std::uint16_t cpus = 1;
  std::uint16_t guests = 0;
  std::uint16_t jobs = 0;
  std::uint16_t switches = 0;      // bits of switches.h
  std::uint64_t memory_total = 0;  // bytes
  std::uint64_t memory_free = 0;
  float time_left = 0;  // seconds until it leaves; 0: no limit
  friend bool operator==(const Load&, const Load&) = default;
};

// Carries an age instead of a timestamp, since the nodes' clocks differ.
struct AgedLoad {
  NodeId node{};
  Nanos age{};
  Load load;
};

// Follows Amar, Barak, Drezner and Okun, "Randomized gossip algorithms for
// maintaining a distributed bulletin board with guaranteed age properties",
// 2009. A node receives the same number of loads per second in a cluster of any
// size, so it knows a fresh and constantly changing subset of a large cluster.
//
// A datagram carries the sender's own load and the seven newest that it knows,
// each with its age. A node keeps the newest 128, and the policy considers the
// newest 32, which are seconds old.
class LoadBoard {
 public:
  // Loads per datagram, including the sender's. Datagrams are equally full with
  // ten nodes and with thousands.
  static constexpr std::size_t kWindow = 8;
  // Number of loads kept.
  static constexpr std::size_t kMaxLoads = 128;
  // Number of newest entries considered as migration targets. This many are
  // fresh in a cluster of any size.
  static constexpr std::size_t kCandidates = 32;

  explicit LoadBoard(NodeId self) : self_(self) {}

  void SetOwn(const Load& load, Nanos now);
  void Merge(const std::vector<AgedLoad>& loads, Nanos now);
  // Drops the entry of a node that is down.
  void Forget(NodeId node);
  // Returns the loads for a datagram to `to`, this node's own first.
  [[nodiscard]] std::vector<AgedLoad> Window(NodeId to, Nanos now) const;
  // Returns up to `most` loads of other nodes, newest first.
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
