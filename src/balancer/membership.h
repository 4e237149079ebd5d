#ifndef SSI_BALANCER_MEMBERSHIP_H_
#define SSI_BALANCER_MEMBERSHIP_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "balancer/events.h"
#include "balancer/history.h"
#include "balancer/load_board.h"
#include "balancer/member_table.h"
#include "balancer/news.h"
#include "base/clock.h"

namespace ssi::balancer {

struct Datagram {
  enum class Kind : std::uint8_t {
    kPing,     // answer with kAck and the same number
    kAck,      // `about` lives
    kPingFor,  // ping `about`, and pass its kAck on to me
  };
  Kind kind = Kind::kPing;
  NodeId from{};
  NodeId about{};               // who is asked after: in a kPing the receiver
  std::uint32_t number = 0;     // the asker's
  std::uint64_t digest = 0;     // of all that `from` knows of the members
  std::vector<Event> events;    // at most Membership::kMaxEvents
  std::vector<AgedLoad> loads;  // the caller's, from a LoadBoard
};

// All that a node knows, for a stream: what datagrams have missed.
struct FullState {
  std::vector<Member> members;  // the sender too
  std::vector<Event> history;
};

struct Moment {
  Nanos boot{};  // CLOCK_BOOTTIME: all periods
  Nanos real{};  // CLOCK_REALTIME: for people only
};

// What is to be done, in order. The caller clears it.
struct Actions {
  struct Send {
    NodeId to{};
    Datagram datagram;
  };
  std::vector<Send> send;
  // The state or incarnation of another node has changed, as this one sees it.
  std::vector<Member> changes;
  // New in the history, or told better: the same on all nodes in the end.
  std::vector<Event> events;
  // Exchange full states with these: both sides call Merge with the other's.
  std::vector<NodeId> sync;
};

// Who is in the cluster: SWIM (Das, Gupta and Motivala, 2002) with suspicion,
// and of Lifeguard (Dadgar, Phillips and Currey, 2018) that a node which is
// slow itself doubts itself first, and that a suspected node is told so.
//
// One member a second is asked, all in turn in a random order; if it does not
// answer, others are asked to ask it; then it is suspected. Who suspects it
// keeps asking, and gives it up if it stays silent. News rides on these
// datagrams, each a number of times that grows with the logarithm of the
// cluster; what all have missed is found by digests and made good by streams.
//
// Datagrams and the time come in, datagrams and changes go out; sockets and
// names are src/node's.
//
// - Asking. Without an answer after 0.3 s a node is asked again, and three
//   others to ask it; after 1 s it is suspected, which is told to all. Who
//   suspects it asks four times a second and gives it up after 4 s of silence;
//   nobody else does. So a daemon may stand still for 2 s, and a crash is
//   noticed 5 s after the first question, which comes after 1.6 s on average,
//   in a cluster of any size.
// - Protest. What is wrongly believed of a node is told to it with each
//   question, and it protests with its next round. Of two words about a node
//   the later (incarnation, round) holds.
// - Own slowness. A node whose timers are half a second late was standing still
//   itself: it forgets whom it was waiting for, and waits twice as long for a
//   while. So a machine that slept takes nobody for dead.
// - Digests. Each datagram has one of all that its sender knows; where they
//   differ and no news is under way, two nodes exchange everything on a stream.
//   That is also how one joins, and how the sides of a partition, which ask a
//   lost node now and then, find together. What the other side took for dead
//   and this one did not is suspected, not dead, until it does not answer here
//   either.
//
// It is held by random schedules of loss, delay, crashes, pauses and partitions
// (test/unit/balancer/schedules_test.cc), and measured by bench/simulate.cc on
// thousands of virtual nodes.
//
// Owner:      the daemon, or the simulator.
// Threads:    none of its own; a plain value.
// Invariants: a node's version never goes back, and only the node itself raises
//             it. At the same version, suspected outranks not suspected, and
//             down outranks all.
class Membership {
 public:
  // With the names and addresses of four new nodes and a window of loads it is
  // to fit into 1200 bytes; the last loads are left out if it does not.
  static constexpr std::size_t kMaxEvents = 6;
  static constexpr std::size_t kMaxIntroductions = 4;

  using Random = MemberTable::Random;

  // It is coming up. `incarnation` as in Version.
  Membership(NodeId self, std::uint64_t incarnation, Random random, Moment now);
  // It is what others know already: there is nothing to tell.
  Membership(const Member& self, Random random, Moment now);

  // Tick is to be called when this time has come. Each other call may change
  // it.
  [[nodiscard]] Nanos Next() const;
  void Tick(Moment now, Actions& actions);
  void Receive(const Datagram& datagram, Moment now, Actions& actions);

  // Also how one joins: by the full state of any member, and ours to it.
  [[nodiscard]] FullState Everything() const;
  void Merge(const FullState& other, Moment now, Actions& actions);

  // This node has changed: to kUp, kLeaving or, as its last word, kDown.
  void Announce(State state, Moment now, Actions& actions);

  [[nodiscard]] const Member& self() const { return self_; }
  // Sorted by id, without oneself.
  [[nodiscard]] std::span<const Member> members() const {
    return table_.members();
  }
  [[nodiscard]] const Member* Find(NodeId node) const {
    return table_.Find(node);
  }
  [[nodiscard]] const History& history() const { return history_; }
  [[nodiscard]] std::uint64_t digest() const;

 private:
  // A question that has not been answered yet.
  struct Probe {
    NodeId node{};
    std::uint32_t number = 0;
    Nanos help{};  // then others are asked to ask
    Nanos end{};   // then it is suspected
    bool helped = false;
  };
  // A silent member, which is asked again and again and given up at the end.
  struct Doubt {
    NodeId node{};
    Version version;
    Nanos again{};
    Nanos end{};
    bool hearsay =
        false;  // others have given it up, this node had no reason to
  };
  // A question that was passed on for another node.
  struct Relay {
    NodeId asker{};
    std::uint32_t askers_number = 0;
    std::uint32_t number = 0;
    Nanos end{};
  };

  // ---- what is heard (membership.cc)
  void Hear(const Event& event, Moment now, Actions& actions);
  void HearOfSelf(const Member& told, Moment now, Actions& actions);
  bool Learn(const Member& told, Moment now, Actions& actions);
  void Record(const Event& event, Actions& actions);
  // Says something new of this node.
  void Say(State state, Reason reason, Moment now, Actions& actions);
  void CompareDigests(const Datagram& datagram, Moment now, Actions& actions);
  void Sync(NodeId with, Moment now, Actions& actions);

  // ---- who is asked (probing.cc)
  void Ping(NodeId node, std::uint32_t number, Actions& actions);
  // Some hear of the news at once: in a small cluster all do.
  void TellSome(Actions& actions);
  void Send(Datagram::Kind kind, NodeId to, NodeId about, std::uint32_t number,
            Actions& actions);
  [[nodiscard]] std::vector<Event> NewsFor(NodeId to);
  void OnAck(const Datagram& ack, Nanos now, Actions& actions);
  void PassOn(const Datagram& ping_for, Moment now, Actions& actions);
  void AskNext(Moment now, Actions& actions);
  void AskForHelp(Probe& probe, Actions& actions);
  void Suspect(NodeId node, Moment now, Actions& actions);
  void Insist(Moment now, Actions& actions);
  void GiveUp(const Doubt& doubt, Moment now, Actions& actions);
  void OnLate(Nanos late, Nanos now);
  [[nodiscard]] Nanos Patient(Nanos wait, Nanos now) const;
  [[nodiscard]] Doubt* FindDoubt(NodeId node);

  Member self_;
  std::uint32_t returned_ = 0;  // the round of its last kReturned
  Random random_;
  MemberTable table_;
  History history_;
  News news_;
  std::vector<Probe> probes_;
  std::vector<Doubt> doubts_;
  std::vector<Relay> relays_;
  std::uint32_t number_ = 0;
  Nanos next_period_{};
  Nanos slow_until_{};  // so long this node waits longer than others
  Nanos agreed_{};      // when another one knew the same
  Nanos synced_{};
};

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_MEMBERSHIP_H_
