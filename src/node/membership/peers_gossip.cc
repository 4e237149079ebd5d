// The part of Peers that drives Membership and handles its messages.
#include <algorithm>

#include <spdlog/spdlog.h>

#include "node/membership/peers.h"
#include "node/membership/reachable_address.h"
#include "proto/session_frames.h"

namespace ssi {

namespace session = proto::session;

namespace {

using namespace std::chrono_literals;
using balancer::Actions;
using balancer::Event;
using balancer::Member;
using balancer::NodeId;
using balancer::State;

// Minimum interval between state exchanges with unknown senders.
constexpr Nanos kUnknownSenderSyncInterval = 1s;
// How long a worker that is down remains in the list of nodes.
constexpr Nanos kEndedWorkerListTime = 30s;

}  // namespace

balancer::Moment Peers::Now() const {
  return {clock_.Boot(), clock_.Real()};
}

const wire::NodeInfo* Peers::InfoOfNode(NodeId node) const {
  if (node == id_) {
    return &self_;
  }
  auto peer = peers_.find(node);
  return peer == peers_.end() ? nullptr : &peer->second.info;
}

// ---- actions of the state machine -------------------------------------------

void Peers::SetTimer() {
  Nanos next = membership_.Next();
  if (next == Nanos::max()) {
    timer_.Stop();
    return;
  }
  timer_.Start(std::max(Nanos(0), next - clock_.Boot()), [this] {
    Actions actions;
    membership_.Tick(Now(), actions);
    if (IsResting(loop_)) {
      membership_.DelayNextProbe(clock_.Boot() + UntilNextBeat(kRestInterval));
    }
    ApplyActions(std::move(actions));
  });
}

void Peers::Announce(State state) {
  Actions actions;
  membership_.Announce(state, Now(), actions);
  ApplyActions(std::move(actions));
}

void Peers::BecomeUp() {
  if (membership_.self().state == State::kComingUp) {
    Announce(State::kUp);
  }
}

void Peers::ApplyActions(Actions actions) {
  // Others knew a later incarnation: the clock was set back between two starts.
  bool renewed = membership_.self().incarnation != self_.incarnation();
  if (renewed) {
    self_.set_incarnation(membership_.self().incarnation);
    routes_.SetSenderIdentity(id_, self_.incarnation());
  }
  const auto needs_fresh_load = [this](const Actions::Send& send) {
    return send.datagram.kind != balancer::Datagram::Kind::kAck ||
           !IsResting(loop_);
  };
  if (std::ranges::any_of(actions.send, needs_fresh_load)) {
    board_.SetOwn(ToLoad(hooks_.load(), self_), clock_.Boot());
  }
  for (auto& send : actions.send) {
    send.datagram.loads = board_.Window(send.to, clock_.Boot());
    routes_.Send(send.to, send.datagram,
                 [this](NodeId node) { return InfoOfNode(node); });
  }
  for (const auto& member : actions.changes) {
    OnChange(member);
  }
  auto news = log_.News(actions.events, membership_.history());
  if (news.events_size() > 0) {
    hooks_.events(news);
  }
  for (NodeId node : actions.sync) {
    if (const auto* info = InfoOfNode(node)) {
      Exchange({info->name(), info->address()});
    }
  }
  SetTimer();
  if (renewed) {
    BecomeUp();
  }
}

void Peers::OnChange(const Member& member) {
  auto peer = peers_.find(member.node);
  if (peer == peers_.end()) {
    return;
  }
  const wire::NodeInfo& info = peer->second.info;
  Nanos& listed_until = peer->second.listed_until;
  listed_until =
      member.state == State::kDown
          ? std::min(listed_until, clock_.Boot() + kEndedWorkerListTime)
          : Nanos::max();
  if (member.state == State::kUp) {
    spdlog::info("node {} is up at {}", info.name(), info.address());
  } else if (!IsHidden(peer->second)) {
    spdlog::info("node {} is {}{}", info.name(), NameOf(member.state),
                 member.silent ? ": it does not answer" : "");
  }
  if (member.state == State::kDown) {
    board_.Forget(member.node);
    hooks_.down(info.name());
  }
}

void Peers::SendByLink(NodeId to, std::span<const std::byte> message) {
  const auto* info = InfoOfNode(to);
  if (info == nullptr) {
    return;
  }
  links_.Open({info->name(), info->address()},
              [this, bytes = std::vector(message.begin(), message.end())](
                  const Result<std::string>& node) {
                if (node) {
                  links_.Send(*node, session::kGossip, 0, bytes);
                }
              });
}

// ---- names ------------------------------------------------------------------

void Peers::Learn(const wire::NodeInfo& info, bool from_itself) {
  NodeId id = balancer::IdOf(info.name());
  if (id == id_) {
    if (info.incarnation() > self_.incarnation()) {
      namesake_address_ = info.address();
    }
    return;
  }
  auto [found, is_new] = peers_.try_emplace(id);
  Peer& peer = found->second;
  if (is_new) {
    peer.heard = clock_.Boot();
  }
  bool newer = info.incarnation() > peer.info.incarnation();
  bool same = info.incarnation() == peer.info.incarnation();
  bool more_features =
      peer.info.cpu_features().empty() && !info.cpu_features().empty();
  bool fuller = same && !info.version().empty() &&
                (from_itself || peer.info.version().empty() || more_features);
  if (!is_new && !newer && !fuller) {
    return;
  }
  if (newer && !is_new) {
    peer.ended_jobs.clear();  // their guests died with the old ssid
    hooks_.down(info.name());
  }
  // An address from the node itself takes precedence over a second-hand one.
  std::string address = peer.info.address();
  std::string features = peer.info.cpu_features();
  peer.info = info;
  if (same && info.cpu_features().empty()) {
    peer.info.set_cpu_features(features);  // may not fit into a datagram
  }
  if (!newer && !is_new && !from_itself) {
    peer.info.set_address(address);
  }
  routes_.SetAddress(id, info.name(), peer.info.address());
}

// Handles reports of a later incarnation under this node's name. Either that
// was this node before its clock was set back, and it must supersede that
// incarnation; or another node has the same name and has displaced this one.
// Timestamps cannot distinguish the cases, so connect to the reported address.
// Returns true if the report is to be ignored.
bool Peers::IsNameConflict(NodeId node, std::uint64_t incarnation) {
  if (node != id_ || !joined_ || incarnation <= self_.incarnation() ||
      incarnation <= max_own_incarnation_) {
    return false;
  }
  if (incarnation > checked_incarnation_ && !namesake_address_.empty()) {
    checked_incarnation_ = incarnation;
    links_.Open({"", namesake_address_},
                [this, incarnation, address = namesake_address_](
                    const Result<std::string>& there) {
                  OnNameConflictChecked(incarnation, address, there);
                });
  }
  return true;
}

void Peers::OnNameConflictChecked(std::uint64_t incarnation,
                                  const std::string& address,
                                  const Result<std::string>& there) {
  std::string why = there ? "" : there.error().message;
  std::string namesake = Links::NameConflictMessage(self_.name());
  bool itself = why == Links::kItself;
  // A dead daemon creates no new incarnations. If the same address appears
  // again, the namesake is alive but reachable only by the other nodes.
  if (why == namesake || (!itself && address == gone_from_)) {
    spdlog::error("{}: the others no longer see this node", namesake);
    return;
  }
  max_own_incarnation_ =
      std::max(max_own_incarnation_, incarnation);  // the report will recur
  gone_from_ = itself ? "" : address;
}

// ---- incoming messages ------------------------------------------------------

void Peers::OnGossip(DecodedGossip heard, const std::string& address) {
  NodeId from = heard.datagram.from;
  if (from == id_) {
    return;
  }
  for (auto& info : heard.infos) {
    bool from_itself = balancer::IdOf(info.name()) == from;
    if (from_itself && address.empty()) {
      continue;  // keep the address from its hello
    }
    if (from_itself) {
      info.set_address(Reachable(info.address(), HostOf(address)));
    }
    Learn(info, from_itself);
  }
  std::erase_if(heard.datagram.events, [this](const Event& event) {
    return InfoOfNode(event.node) == nullptr ||
           IsNameConflict(event.node, event.version.incarnation);
  });
  Nanos now = clock_.Boot();
  for (const auto& aged : heard.datagram.loads) {
    if (auto peer = peers_.find(aged.node); peer != peers_.end()) {
      peer->second.heard = std::max(peer->second.heard, now - aged.age);
    }
  }
  board_.Merge(heard.datagram.loads, now);
  Actions actions;
  membership_.Receive(heard.datagram, Now(), actions);
  ApplyActions(std::move(actions));
  // An unknown sender knows this node from before a restart.
  if (membership_.Find(from) == nullptr && !address.empty() &&
      now - exchanged_ > kUnknownSenderSyncInterval) {
    exchanged_ = now;
    Exchange({"", address});
  }
}

void Peers::OnFrame(const std::string& node, const proto::FrameHeader& header,
                    std::span<const std::byte> payload) {
  if (header.type == session::kGossip) {
    routes_.OnLinkMessage(balancer::IdOf(node), payload);
    return;
  }
  if (header.type != session::kState) {
    return;
  }
  auto heard = DecodeState(payload);
  if (!heard) {
    spdlog::warn("cannot decode the state sent by node {}", node);
    return;
  }
  for (const auto& info : heard->infos) {
    if (info.name() != node) {  // keep the address from its hello
      Learn(info, false);
    }
  }
  std::erase_if(heard->state.members, [this](const Member& member) {
    return InfoOfNode(member.node) == nullptr ||
           IsNameConflict(member.node, member.incarnation);
  });
  std::erase_if(heard->state.history, [this](const Event& event) {
    return IsNameConflict(event.node, event.version.incarnation);
  });
  Actions actions;
  membership_.Merge(heard->state, Now(), actions);
  joined_ = true;
  ApplyActions(std::move(actions));
  if ((header.flags & session::kStateWanted) != 0) {
    SendState(node, false);
  }
}

void Peers::SendState(const std::string& node, bool yours_too) {
  auto frames = EncodeState(membership_.GetFullState(), [this](NodeId member) {
    return InfoOfNode(member);
  });
  for (const auto& frame : frames) {
    bool last = &frame == &frames.back();
    links_.Send(node, session::kState,
                last && yours_too ? session::kStateWanted : std::uint16_t{0},
                frame);
  }
}

void Peers::Exchange(const Links::Target& target) {
  links_.Open(target, [this](const Result<std::string>& node) {
    if (node) {
      SendState(*node, true);
    }
  });
}

}  // namespace ssi
