// The daemon's interface to the other nodes: their state and load, and requests
// to them. Drives the SWIM state machine (balancer/membership.h) with a clock,
// node names, UDP (GossipRoutes) and TLS connections (Links).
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
#include "base/routine_timer.h"
#include "node/log_deduplicator.h"
#include "node/membership/event_log.h"
#include "node/membership/gossip_routes.h"
#include "node/membership/links.h"
#include "proto/control.pb.h"
#include "proto/greeting.h"
#include "proto/key.h"

namespace ssi {

// Owner:   the daemon.
// Threads: event loop thread only.
class Peers {
 public:
  struct Hooks {
    std::function<wire::NodeLoad()> load;
    // Handles a request from another daemon; see Links::Hooks.
    std::function<void(const wire::Request&,
                       std::function<void(wire::Response)>)>
        on_request;
    // Called when a node's daemon is down or has restarted.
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

  // Starts, and joins through the addresses in `join`, if any. `address` is the
  // TCP listener's; UDP uses the same port.
  void Start(const std::string& address, const std::vector<std::string>& join);
  // Joins through the member at `address`. Retries while this node has no
  // peers.
  void Join(const std::string& address, OnDone done);
  // Makes one attempt, and passes the member's name to `then`.
  void JoinOnce(const std::string& address,
                std::function<void(const Result<std::string>&)> then);
  void Accept(proto::Greeted greeted) { links_.Accept(std::move(greeted)); }
  // Announces that this node is shutting down and sending its guests home.
  void AnnounceLeaving() { Announce(balancer::State::kLeaving); }
  // Announces that this node is down.
  void AnnounceDown() { Announce(balancer::State::kDown); }

  using OnResponse = Links::OnResponse;
  // Sends a request. Fails with kInvalid for an unknown node and kGone for a
  // node that is down. A session in the response gets the node's address.
  void Ask(const std::string& node, wire::Request request,
           OnResponse on_response);
  // Reports that a job's supervisor is gone, so that its guests do not keep
  // running on `node`. Repeated, whenever the node is reachable, until
  // acknowledged.
  void NotifyJobEnded(const std::string& node, const std::string& job);

  [[nodiscard]] bool IsUp(const std::string& node) const;
  [[nodiscard]] bool AnyUp() const;
  // Returns the names of the other nodes that are up.
  [[nodiscard]] std::set<std::string> Up() const;
  [[nodiscard]] bool Knows(const std::string& node) const;
  [[nodiscard]] std::string Names() const;
  // Returns nullptr for an unknown node.
  [[nodiscard]] const wire::NodeInfo* FindInfo(const std::string& node) const {
    return InfoOfNode(balancer::IdOf(node));
  }
  // Returns when another node last reported its load (CLOCK_BOOTTIME), or 0.
  [[nodiscard]] Nanos LastHeard(const std::string& node) const;
  // Lists the nodes, this one first. Omits workers soon after they go down.
  void List(wire::NodesResponse& nodes) const;
  [[nodiscard]] wire::EventsResponse Events() const;
  // Returns the node's address, or an empty string if it is unknown.
  [[nodiscard]] std::string AddressOf(const std::string& node) const;

 private:
  // Per-node data that Membership does not need.
  struct Peer {
    wire::NodeInfo info;
    Nanos heard{};                     // time of its newest report
    std::set<std::string> ended_jobs;  // not yet acknowledged
    Nanos listed_until{};              // if it is a worker
  };
  struct JoinTarget {
    bool reached = false;
    bool trying = false;
    Error error;  // of the last attempt
  };

  // ---- the membership (peers_gossip.cc)
  [[nodiscard]] balancer::Moment Now() const;
  void Announce(balancer::State state);
  void BecomeUp();
  void ApplyActions(balancer::Actions actions);
  void OnChange(const balancer::Member& member);
  void SendByLink(balancer::NodeId to, std::span<const std::byte> message);
  void OnGossip(DecodedGossip heard, const std::string& address);
  void OnFrame(const std::string& node, const proto::FrameHeader& header,
               std::span<const std::byte> payload);
  void SendState(const std::string& node, bool yours_too);
  void Exchange(const Links::Target& target);
  void Learn(const wire::NodeInfo& info, bool from_itself);
  [[nodiscard]] bool IsNameConflict(balancer::NodeId node,
                                    std::uint64_t incarnation);
  void OnNameConflictChecked(std::uint64_t incarnation,
                             const std::string& address,
                             const Result<std::string>& there);
  [[nodiscard]] const wire::NodeInfo* InfoOfNode(balancer::NodeId node) const;
  void SetTimer();

  // ---- workers that have ended (peers_forgetting.cc)
  [[nodiscard]] bool IsHidden(const Peer& peer) const;
  void ForgetEndedWorkers();

  // ---- the rest (peers.cc)
  void Tick();
  void TryJoin(const std::string& address, OnDone done);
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
  std::map<std::string, JoinTarget> join_targets_;  // addresses of --join
  bool joined_ = false;  // others know this incarnation
  // Address of the later incarnation that others know under this node's name.
  std::string namesake_address_;
  std::uint64_t checked_incarnation_ = 0;  // the last incarnation checked there
  std::uint64_t max_own_incarnation_ =
      0;                   // incarnations up to this were our own
  std::string gone_from_;  // address where no namesake was found
  Nanos exchanged_{};      // last sync with an unknown sender
  LogDeduplicator repeats_;
  Timer timer_;
  RoutineTimer tick_;
};

}  // namespace ssi

#endif  // SSI_NODE_MEMBERSHIP_PEERS_H_
