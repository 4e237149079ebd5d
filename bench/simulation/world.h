// Discrete-event simulator of a cluster. It runs the daemon's real membership
// and gossip code in virtual time, on a network that drops, delays and
// duplicates datagrams. Used by the simulation benchmark and the balancer's
// unit tests.
#ifndef SSI_BENCH_SIMULATION_WORLD_H_
#define SSI_BENCH_SIMULATION_WORLD_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <random>
#include <vector>

#include "balancer/load_board.h"
#include "balancer/membership.h"

namespace ssi::simulation {

struct Network {
  double loss = 0;        // fraction of datagrams dropped
  double duplicates = 0;  // fraction delivered twice
  Nanos least_delay = std::chrono::microseconds(100);
  Nanos most_delay = std::chrono::milliseconds(2);
};

struct Counts {
  std::uint64_t datagrams = 0;
  std::uint64_t bytes = 0;         // of datagrams, with their headers
  std::uint64_t stream_bytes = 0;  // of full states
  std::uint64_t syncs = 0;
  std::uint64_t suspicions = 0;  // of running, reachable nodes
  std::uint64_t deaths = 0;      // such nodes that a peer declared down
};

// Runs are deterministic for a given seed.
class World {
 public:
  using Index = std::size_t;

  World(std::size_t nodes, std::uint64_t seed, Network network);

  // Sets up the steady state: all nodes are up and know each other.
  void Settle();
  // Node `one` starts and joins through `other`.
  void Start(Index one, Index other);

  void Run(Nanos until);
  // Runs `what` at `time`, before any other event of that instant.
  void At(Nanos time, std::function<void()> what);
  [[nodiscard]] Nanos now() const { return now_; }

  void Crash(Index one);
  void Leave(Index one);
  // Stops the daemon. Datagrams for it are queued, as in a socket, or with
  // `loses` dropped, as when the machine is suspended.
  void Pause(Index one, bool loses);
  void Continue(Index one);
  // Partitions the network: only nodes on the same side can communicate.
  void SetSide(Index one, int side) { nodes_[one].side = side; }
  void set_network(Network network) { network_ = network; }

  [[nodiscard]] std::size_t size() const { return nodes_.size(); }
  [[nodiscard]] bool Runs(Index one) const {
    return nodes_[one].membership != nullptr;
  }
  [[nodiscard]] const balancer::Membership& membership(Index one) const {
    return *nodes_[one].membership;
  }
  [[nodiscard]] balancer::LoadBoard& board(Index one) {
    return nodes_[one].board;
  }
  [[nodiscard]] const Counts& counts() const { return counts_; }
  // Returns how many running nodes see `one` in `state`.
  [[nodiscard]] std::size_t CountViews(Index one, balancer::State state) const;
  // Returns whether all running nodes agree on the members and their history.
  [[nodiscard]] bool Agree() const;

  // Called for each change that a node sees.
  std::function<void(Index seer, const balancer::Member& changed)> on_change;

  static balancer::NodeId IdOf(Index one) { return balancer::NodeId{one + 1}; }
  static Index IndexOf(balancer::NodeId id) { return Raw(id) - 1; }

 private:
  struct Node {
    std::unique_ptr<balancer::Membership> membership;
    balancer::LoadBoard board{balancer::NodeId{}};
    std::uint32_t life = 0;  // raised by each start and crash
    int side = 0;
    bool paused = false;
    bool loses = false;
    std::vector<balancer::Datagram> inbox;  // while it is paused
    Nanos timer = Nanos::max();
  };
  // A scheduled event: a datagram, a timer or a callback.
  struct ScheduledEvent {
    Nanos at{};
    std::uint64_t number = 0;
    Index node = 0;
    std::uint32_t life = 0;
    std::unique_ptr<balancer::Datagram> datagram;
    std::function<void()> call;
  };

  [[nodiscard]] balancer::Moment Now() const;
  [[nodiscard]] double Chance();
  void Push(ScheduledEvent later);
  void Happen(ScheduledEvent& later);
  void Deliver(Index to, const balancer::Datagram& datagram);
  void Transmit(Index from, balancer::Actions::Send& send);
  void Sync(Index one, Index other);
  // Executes the pending membership actions of `one` and sets its timer.
  void Act(Index one);
  void Judge(Index seer, const balancer::Member& changed);
  void CountSuspicions(const balancer::Datagram& datagram, Index from);
  [[nodiscard]] bool Reaches(Index one, Index other) const;
  void Create(Index one);

  std::mt19937_64 random_;
  Network network_;
  std::vector<Node> nodes_;
  std::vector<ScheduledEvent> queue_;  // a heap
  std::uint64_t number_ = 0;
  Nanos now_{};
  balancer::Actions actions_;
  Counts counts_;
};

// Returns the size on the wire, including IP and UDP headers and encryption.
std::size_t SizeOf(const balancer::Datagram& datagram);
std::size_t SizeOf(const balancer::FullState& state);

}  // namespace ssi::simulation

#endif  // SSI_BENCH_SIMULATION_WORLD_H_
