#include "balancer/membership.h"

#include <algorithm>
#include <tuple>

#include "balancer/membership_timeouts.h"

namespace ssi::balancer {

namespace {

// Of two reports about a member, the one with the greater key wins.
auto PrecedenceOf(const Member& member) {
  int rank = member.state == State::kDown ? 2 : member.silent ? 1 : 0;
  return std::tuple(member.version(), rank);
}

Member AsMember(const Event& event) {
  return {
      event.node, event.version.incarnation, event.version.round, event.state,
      event.reason == Reason::kSuspected || event.reason == Reason::kNoAnswer};
}

}  // namespace

Membership::Membership(const Member& self, Random random, Moment now)
    : self_(self),
      random_(std::move(random)),
      // Staggers the pings of nodes that start together.
      next_period_(now.boot + Nanos(random_() % kPeriod.count())),
      agreed_(now.boot),
      synced_(now.boot - kSyncPause) {}

Membership::Membership(NodeId self, std::uint64_t incarnation, Random random,
                       Moment now)
    : Membership(Member{self, incarnation, 0, State::kComingUp, false},
                 std::move(random), now) {
  Actions nobody_yet;
  PublishOwnEvent(State::kComingUp, Reason::kStarted, now, nobody_yet);
}

std::uint64_t Membership::digest() const {
  return table_.digest() + DigestOf(self_) + history_.digest();
}

// ---- this node --------------------------------------------------------------

void Membership::PublishOwnEvent(State state, Reason reason, Moment now,
                                 Actions& actions) {
  self_.state = state;
  ++self_.round;
  Event event{self_.node, self_.version(),      state,   reason,
              self_.node, history_.NextOrder(), now.real};
  if (reason == Reason::kReturned) {
    returned_ = self_.round;
  }
  Record(event, actions);
  gossip_queue_.Add(event);
}

void Membership::Announce(State state, Moment now, Actions& actions) {
  PublishOwnEvent(state,
                  state == State::kUp        ? Reason::kReady
                  : state == State::kLeaving ? Reason::kAsked
                                             : Reason::kLeft,
                  now, actions);
  GossipNow(actions);
}

// Refutes a false or just outdated report about this node.
void Membership::OnReportAboutSelf(const Member& told, Moment now,
                                   Actions& actions) {
  if (self_.state == State::kDown) {
    return;
  }
  if (told.incarnation > self_.incarnation) {
    // The clock went back between two starts.
    self_.incarnation = told.incarnation + 1;
    self_.round = 0;
    returned_ = 0;
    PublishOwnEvent(State::kComingUp, Reason::kStarted, now, actions);
    return;
  }
  if (told.incarnation < self_.incarnation || !told.silent) {
    return;
  }
  if (told.state == State::kDown) {
    // Refute even an outdated report, because it is in the history.
    if (told.round >= returned_) {
      self_.round = std::max(self_.round, told.round);
      PublishOwnEvent(self_.state, Reason::kReturned, now, actions);
      GossipNow(actions);
    }
  } else if (told.round >= self_.round) {
    self_.round = told.round;
    slow_until_ = now.boot + kSlowModeDuration;
    PublishOwnEvent(self_.state, Reason::kRefuted, now, actions);
  }
}

// ---- other nodes ------------------------------------------------------------

void Membership::Record(const Event& event, Actions& actions) {
  if (IsUserVisible(event.reason) && history_.Add(event)) {
    actions.events.push_back(event);
  }
}

// Returns true if the report is newer than the known state.
bool Membership::Learn(const Member& told, Moment now, Actions& actions) {
  const Member* found = table_.Find(told.node);
  if (found == nullptr) {
    table_.Set(told);
    actions.changes.push_back(told);
    return true;
  }
  Member known = *found;
  if (PrecedenceOf(told) <= PrecedenceOf(known)) {
    return false;
  }
  Member next = told;
  Suspicion* doubt = FindSuspicion(told.node);
  if (told.silent && told.state == State::kDown &&
      known.state != State::kDown &&
      (!known.silent || (doubt != nullptr && doubt->second_hand))) {
    if (doubt != nullptr && doubt->version == told.version()) {
      return false;
    }
    next.state = known.state;
    std::erase_if(suspicions_,
                  [&](const Suspicion& old) { return old.node == told.node; });
    suspicions_.push_back({told.node, told.version(), now.boot,
                           now.boot + kSecondHandTimeout, true});
  } else if (!next.silent || next.state == State::kDown) {
    std::erase_if(suspicions_,
                  [&](const Suspicion& old) { return old.node == told.node; });
  }
  table_.Set(next);
  if (next.state != known.state || next.incarnation != known.incarnation) {
    actions.changes.push_back(next);
  }
  return true;
}

void Membership::Hear(const Event& event, Moment now, Actions& actions) {
  if (event.node != self_.node && table_.Find(event.node) == nullptr &&
      !Introduces(event.reason)) {
    return;
  }
  auto known = actions.events.size();
  Record(event, actions);
  bool news = actions.events.size() > known;
  if (event.node == self_.node) {
    if (news) {
      gossip_queue_.Add(event);
    }
    OnReportAboutSelf(AsMember(event), now, actions);
  } else if (Learn(AsMember(event), now, actions) || news) {
    gossip_queue_.Add(event);
  }
}

void Membership::Receive(const Datagram& datagram, Moment now,
                         Actions& actions) {
  if (datagram.from == self_.node || self_.state == State::kDown) {
    return;
  }
  const Member* before = table_.Find(datagram.from);
  bool was_down = before != nullptr && before->state == State::kDown;
  for (const auto& event : datagram.events) {
    Hear(event, now, actions);
  }
  if (table_.Find(datagram.from) == nullptr) {
    return;  // the sender has not been introduced yet
  }
  switch (datagram.kind) {
    case Datagram::Kind::kPing:
      Send(Datagram::Kind::kAck, datagram.from, self_.node, datagram.number,
           actions);
      break;
    case Datagram::Kind::kAck:
      OnAck(datagram, now.boot, actions);
      break;
    case Datagram::Kind::kPingFor:
      RelayPing(datagram, now, actions);
      break;
  }
  if (was_down) {
    Sync(datagram.from, now, actions);  // a partition may have healed
  } else if (datagram.kind == Datagram::Kind::kPing) {
    CompareDigests(datagram, now, actions);
  }
}

// ---- full state -------------------------------------------------------------

void Membership::Sync(NodeId with, Moment now, Actions& actions) {
  if (now.boot - synced_ >= kSyncPause) {
    synced_ = now.boot;
    actions.sync.push_back(with);
  }
}

void Membership::CompareDigests(const Datagram& datagram, Moment now,
                                Actions& actions) {
  if (datagram.digest == digest()) {
    agreed_ = now.boot;
    return;
  }
  bool quiet = gossip_queue_.size() == 0 && datagram.events.empty();
  if (quiet || gossip_queue_.size() > kMaxGossipBacklog ||
      now.boot - std::max(agreed_, synced_) > kForcedSyncInterval) {
    Sync(datagram.from, now, actions);
  }
}

FullState Membership::GetFullState() const {
  FullState state{{table_.members().begin(), table_.members().end()},
                  history_.events()};
  state.members.push_back(self_);
  return state;
}

void Membership::Merge(const FullState& other, Moment now, Actions& actions) {
  for (const auto& event : other.history) {
    Record(event, actions);
    if (event.node == self_.node) {
      OnReportAboutSelf(AsMember(event), now, actions);
    }
  }
  bool joins = table_.members().empty();
  std::vector<Member> strangers;
  strangers.reserve(joins ? other.members.size() : 0);
  for (const auto& told : other.members) {
    if (told.node == self_.node) {
      OnReportAboutSelf(told, now, actions);
    } else if (table_.Find(told.node) == nullptr) {
      strangers.push_back(told);
    } else {
      Learn(told, now, actions);
    }
  }
  actions.changes.insert(actions.changes.end(), strangers.begin(),
                         strangers.end());
  table_.Add(std::move(strangers));
  if (joins) {
    GossipNow(actions);
  }
}

}  // namespace ssi::balancer
