// Cluster membership and failure detection (SWIM) as a pure state machine. The
// inputs are datagrams and the time; the outputs are datagrams and state
// changes. Driven by the simulator and by the daemon's Peers, which handles
// sockets and names.
#ifndef SSI_BALANCER_MEMBERSHIP_H_
#define SSI_BALANCER_MEMBERSHIP_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "balancer/events.h"
#include "balancer/gossip_queue.h"
#include "balancer/history.h"
#include "balancer/load_board.h"
#include "balancer/member_table.h"
#include "base/clock.h"

namespace ssi::balancer {

struct Datagram {
  enum class Kind : std::uint8_t {
    kPing,     // answer with kAck and the same number
    kAck,      // `about` is alive
    kPingFor,  // ping `about` and relay its kAck to the sender
  };
  Kind kind = Kind::kPing;
  NodeId from{};
  NodeId about{};               // probe target; the receiver of a kPing
  std::uint32_t number = 0;     // the prober's sequence number
  std::uint64_t digest = 0;     // of the membership state at `from`
  std::vector<Event> events;    // at most Membership::kMaxEvents
  std::vector<AgedLoad> loads;  // added by the caller from a LoadBoard
};

// A node's complete state, exchanged over a stream to repair what gossip
// missed.
struct FullState {
  std::vector<Member> members;  // including the sender
  std::vector<Event> history;
};

struct Moment {
  Nanos boot{};  // CLOCK_BOOTTIME: for all timers
  Nanos real{};  // CLOCK_REALTIME: for display only
};

// Output for the caller to carry out, in order, and then clear.
struct Actions {
  struct Send {
    NodeId to{};
    Datagram datagram;
  };
  std::vector<Send> send;
  // Other nodes whose state or incarnation has changed in this node's view.
  std::vector<Member> changes;
  // Events added to or superseded in the history, which is eventually the same
  // on all nodes.
  std::vector<Event> events;
  // Nodes to exchange full states with. Each side passes the other's to
  // Merge().
  std::vector<NodeId> sync;
};

// SWIM (Das, Gupta and Motivala, 2002) with suspicion, plus two ideas from
// Lifeguard (Dadgar, Phillips and Currey, 2018): a slow node distrusts its own
// timeouts, and a suspected node is notified of the suspicion.
//
// A node pings one member per second, round-robin in random order. Events are
// piggybacked on these datagrams, each O(log n) times.
//
// - Probing. After 0.3 s without an ack, the member is pinged again, directly
//   and through three other nodes. After 1 s it is suspected, and the suspicion
//   is gossiped. Only the suspecting node pings it four times a second and
//   declares it down after 4 s of silence. So a daemon may stall for 2 s, and a
//   crash is detected 5 s after the first ping, which comes after 1.6 s on
//   average in a cluster of any size.
// - Refutation. Each ping tells the receiver if it is believed to be suspected
//   or down, and the receiver refutes that with its next round. Of two reports
//   about a node, the later (incarnation, round) wins.
// - Local health. A node whose timers fire half a second late was stalled
//   itself. It drops its outstanding probes and doubles its timeouts for a
//   while, so a machine that resumes from suspend declares no node dead.
// - Anti-entropy. Each datagram carries a digest of the sender's state. If the
//   digests differ and no gossip is pending, the two nodes exchange full states
//   over a stream. This is also how a node joins and how a partition heals,
//   since both sides occasionally ping a lost node. A member that only the
//   other side declared down is merely suspected until it fails to answer this
//   node too.
//
// Tested with random schedules of loss, delay, crashes, pauses and partitions
// (test/unit/balancer/schedules_test.cc), and measured by bench/simulate.cc on
// thousands of virtual nodes.
//
// Owner:      the daemon, or the simulator.
// Threads:    none of its own; a plain value.
// Invariants: a node's version never decreases, and only the node itself raises
//             it. At the same version, suspected outranks not suspected, and
//             down outranks both.
class Membership {
 public:
  // A datagram should fit into 1200 bytes with the names and addresses of four
  // new nodes and a window of loads. If it does not, the last loads are
  // dropped.
  static constexpr std::size_t kMaxEvents = 6;
  static constexpr std::size_t kMaxIntroductions = 4;

  using Random = MemberTable::Random;

  // Starts in kComingUp. See Version for `incarnation`.
  Membership(NodeId self, std::uint64_t incarnation, Random random, Moment now);
  // Starts as a member that the others already know, and announces nothing.
  Membership(const Member& self, Random random, Moment now);

  // Returns when Tick() is next due. Any other call may change this.
  [[nodiscard]] Nanos Next() const;
  void Tick(Moment now, Actions& actions);
  // Pings the next member no earlier than `time`. The others ping it as well.
  void DelayNextProbe(Nanos time) {
    next_period_ = std::max(next_period_, time);
  }
  void Receive(const Datagram& datagram, Moment now, Actions& actions);

  // Full state exchange. A node joins by doing this with any member.
  [[nodiscard]] FullState GetFullState() const;
  void Merge(const FullState& other, Moment now, Actions& actions);

  // Announces this node's new state: kUp, kLeaving or, finally, kDown.
  void Announce(State state, Moment now, Actions& actions);

  // Removes a member that is down. Unless all nodes do, the next exchange of
  // states brings it back.
  void Forget(NodeId node) { table_.Remove(node); }

  [[nodiscard]] const Member& self() const { return self_; }
  // Sorted by id; excludes this node.
  [[nodiscard]] std::span<const Member> members() const {
    return table_.members();
  }
  [[nodiscard]] const Member* Find(NodeId node) const {
    return table_.Find(node);
  }
  [[nodiscard]] const History& history() const { return history_; }
  [[nodiscard]] std::uint64_t digest() const;

 private:
  // An unacknowledged ping.
  struct Probe {
    NodeId node{};
    std::uint32_t number = 0;
    Nanos help{};  // when to start indirect probes
    Nanos end{};   // when to suspect the node
    bool helped = false;
  };
  // A suspected member, which is pinged repeatedly and declared down at `end`.
  struct Suspicion {
    NodeId node{};
    Version version;
    Nanos again{};
    Nanos end{};
    bool second_hand = false;  // based only on other nodes' reports
  };
  // An indirect probe made on behalf of another node.
  struct Relay {
    NodeId asker{};
    std::uint32_t requester_sequence = 0;
    std::uint32_t number = 0;
    Nanos end{};
  };

  // ---- event handling (membership.cc)
  void Hear(const Event& event, Moment now, Actions& actions);
  void OnReportAboutSelf(const Member& told, Moment now, Actions& actions);
  bool Learn(const Member& told, Moment now, Actions& actions);
  void Record(const Event& event, Actions& actions);
  // Publishes a new event about this node.
  void PublishOwnEvent(State state, Reason reason, Moment now,
                       Actions& actions);
  void CompareDigests(const Datagram& datagram, Moment now, Actions& actions);
  void Sync(NodeId with, Moment now, Actions& actions);

  // ---- failure detection (probing.cc)
  void Ping(NodeId node, std::uint32_t number, Actions& actions);
  // Gossips pending events to a few members at once (to all, in a small
  // cluster).
  void GossipNow(Actions& actions);
  void Send(Datagram::Kind kind, NodeId to, NodeId about, std::uint32_t number,
            Actions& actions);
  [[nodiscard]] std::vector<Event> EventsFor(NodeId to);
  void OnAck(const Datagram& ack, Nanos now, Actions& actions);
  void RelayPing(const Datagram& ping_for, Moment now, Actions& actions);
  void ProbeNext(Moment now, Actions& actions);
  void ProbeIndirectly(Probe& probe, Actions& actions);
  void Suspect(NodeId node, Moment now, Actions& actions);
  void ProbeSuspects(Moment now, Actions& actions);
  void GiveUp(const Suspicion& doubt, Moment now, Actions& actions);
  void OnLate(Nanos late, Nanos now);
  [[nodiscard]] Nanos ScaleTimeout(Nanos wait, Nanos now) const;
  [[nodiscard]] Suspicion* FindSuspicion(NodeId node);

  Member self_;
  std::uint32_t returned_ = 0;  // the round of its last kReturned
  Random random_;
  MemberTable table_;
  History history_;
  GossipQueue gossip_queue_;
  std::vector<Probe> probes_;
  std::vector<Suspicion> suspicions_;
  std::vector<Relay> relays_;
  std::uint32_t number_ = 0;
  Nanos next_period_{};
  Nanos slow_until_{};  // timeouts are doubled until then
  Nanos agreed_{};      // when a peer's digest last matched
  Nanos synced_{};
};

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_MEMBERSHIP_H_
