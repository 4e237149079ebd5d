#ifndef SSI_NODE_MEMBERSHIP_PEERS_H_
#define SSI_NODE_MEMBERSHIP_PEERS_H_

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "balancer/load_board.h"
#include "balancer/membership.h"
#include "base/clock.h"
#include "base/loop.h"
#include "base/result.h"
#include "node/membership/event_log.h"
#include "node/membership/gossip_routes.h"
#include "node/membership/links.h"
#include "node/repeats.h"
#include "proto/control.pb.h"
#include "proto/greeting.h"
#include "proto/key.h"

namespace ssi {

// The other daemons of the cluster: who is there and how busy, and requests to
// them. Gives the membership (balancer/membership.h) its clock, its network and
// names.
//
// Owner:   the daemon.
// Threads: the loop's.
class Peers {
 public:
  struct Hooks {
    std::function<wire::NodeLoad()> load;
    // A request of another daemon; answered as Links::Hooks says.
    std::function<void(const wire::Request&,
                       std::function<void(wire::Response)>)>
        on_request;
    // Its daemon is gone, or is another one now.
    std::function<void(const std::string& node)> down;
    std::function<void(const wire::EventsResponse&)> events;
  };
  using OnDone = std::function<void(Status)>;

  Peers(Loop& loop, const Clock& clock, const proto::Key& cluster_key,
        wire::NodeInfo self, Hooks hooks);
  ~Peers();
  Peers(const Peers&) = delete;
  Peers& operator=(const Peers&) = delete;
  Peers(Peers&&) = delete;
  Peers& operator=(Peers&&) = delete;

  // Begins, with the members of `join` if there are any. `address` is that of
  // the listener, whose port is taken for datagrams too.
  void Start(const std::string& address, const std::vector<std::string>& join);
  // By any member. It is tried again as long as this node is alone.
  void Join(const std::string& address, OnDone done);
  void Accept(proto::Greeted greeted) { links_.Accept(std::move(greeted)); }
  // This node goes down: its guests are on their way home.
  void SayLeaving() { Announce(balancer::State::kLeaving); }
  // And now it is.
  void SayGoodbye() { Announce(balancer::State::kDown); }

  using OnResponse = Links::OnResponse;
  // kInvalid for a node that is not known, kGone for one that is down. A
  // session that the node has opened is where the node is reached.
  void Ask(const std::string& node, wire::Request request,
           OnResponse on_response);
  // So that no guest of a job whose supervisor is gone computes on there. Said
  // again, when the node can be reached, until it has heard it.
  void TellJobEnded(const std::string& node, const std::string& job);

  [[nodiscard]] bool IsUp(const std::string& node) const;
  [[nodiscard]] bool AnyUp() const;
  // The names of the others that are.
  [[nodiscard]] std::set<std::string> Up() const;
  [[nodiscard]] bool Knows(const std::string& node) const;
  [[nodiscard]] std::string Names() const;
  // This node first.
  void List(wire::NodesResponse& nodes) const;
  [[nodiscard]] wire::EventsResponse Events() const;
  // Where the node is reached.
  [[nodiscard]] std::string AddressOf(const std::string& node) const;

 private:
  // What the membership does not need to know of a node.
  struct Peer {
    wire::NodeInfo info;
    Nanos heard{};                     // the newest word of it
    std::set<std::string> ended_jobs;  // of which it is not known to have heard
  };
  struct Wanted {
    bool reached = false;
    bool trying = false;
    std::string error;  // of the last attempt
  };

  // ---- the membership (peers_gossip.cc)
  [[nodiscard]] balancer::Moment Now() const;
  void Announce(balancer::State state);
  void BecomeUp();
  void Do(balancer::Actions actions);
  void OnChange(const balancer::Member& member);
  void SendByLink(balancer::NodeId to, std::span<const std::byte> message);
  void OnGossip(HeardGossip heard, const std::string& address);
  void OnFrame(const std::string& node, const proto::FrameHeader& header,
               std::span<const std::byte> payload);
  void SendState(const std::string& node, bool yours_too);
  void Exchange(const Links::Target& target);
  void Learn(const wire::NodeInfo& info, bool from_itself);
  [[nodiscard]] bool IsOfNamesake(balancer::NodeId node,
                                  std::uint64_t incarnation);
  void OnAnswerThere(std::uint64_t incarnation, const std::string& address,
                     const Result<std::string>& there);
  [[nodiscard]] const wire::NodeInfo* InfoOfNode(balancer::NodeId node) const;
  void SetTimer();

  // ---- the rest (peers.cc)
  void Tick();
  void TryWanted(const std::string& address, OnDone done);
  void RepeatEndedJobs();
  [[nodiscard]] const Peer* FindPeer(const std::string& node) const;
  [[nodiscard]] std::string ReasonOf(const balancer::Member& member) const;

  Loop& loop_;
  const Clock& clock_;
  wire::NodeInfo self_;
  balancer::NodeId id_;
  Hooks hooks_;
  balancer::Membership membership_;
  balancer::LoadBoard board_;
  EventLog log_;
  GossipRoutes routes_;
  Links links_;
  std::map<balancer::NodeId, Peer> peers_;
  std::map<std::string, Wanted> wanted_;  // addresses of --join
  bool joined_ = false;                   // others know this incarnation
  // Of the node of this name that others know by a later start.
  std::string namesake_address_;
  std::uint64_t asked_there_ = 0;  // the last start of which that was asked
  std::uint64_t own_past_ = 0;     // so far they were this node's own
  std::string gone_from_;          // where nobody of this name was any more
  Nanos exchanged_{};              // with somebody who was not known
  Repeats repeats_;
  Timer timer_;
  Timer tick_;
};

}  // namespace ssi

#endif  // SSI_NODE_MEMBERSHIP_PEERS_H_
