// The failure detector of Membership: direct and indirect probes, and
// suspicion.
#include <algorithm>
#include <bit>

#include "balancer/membership.h"
#include "balancer/membership_timeouts.h"

namespace ssi::balancer {

namespace {

bool IsResponsive(const Member& member) {
  return member.state != State::kDown && !member.silent;
}

}  // namespace

// ---- datagrams --------------------------------------------------------------

std::vector<Event> Membership::EventsFor(NodeId to) {
  std::vector<Event> events;
  // If the receiver is suspected or believed down, tell it that first.
  const Member* member = table_.Find(to);
  if (member != nullptr && member->silent) {
    const Event* given_up = history_.Find(to, member->version(), State::kDown);
    events.push_back(given_up != nullptr
                         ? *given_up
                         : Event{to, member->version(), member->state,
                                 Reason::kSuspected, self_.node, 0, Nanos(0)});
  }
  // Both pings and acks carry events, so all nodes know after log2(n) periods.
  auto times =
      2 + 2 * static_cast<std::size_t>(std::bit_width(table_.members().size()));
  auto news =
      gossip_queue_.Take(kMaxEvents - events.size(), kMaxIntroductions, times);
  events.insert(events.end(), news.begin(), news.end());
  return events;
}

void Membership::Send(Datagram::Kind kind, NodeId to, NodeId about,
                      std::uint32_t number, Actions& actions) {
  actions.send.push_back(
      {to, {kind, self_.node, about, number, digest(), EventsFor(to), {}}});
}

void Membership::Ping(NodeId node, std::uint32_t number, Actions& actions) {
  Send(Datagram::Kind::kPing, node, node, number, actions);
}

void Membership::GossipNow(Actions& actions) {
  constexpr std::size_t kFanout = 8;
  for (NodeId node : table_.PickRandom(kFanout, random_, IsResponsive)) {
    Ping(node, ++number_, actions);
  }
}

void Membership::OnAck(const Datagram& ack, Nanos now, Actions& actions) {
  std::erase_if(probes_, [&](const Probe& probe) {
    return probe.number == ack.number && probe.node == ack.about;
  });
  // The member is alive despite the reports. Extend the deadline while it
  // spreads its own refutation.
  if (Suspicion* doubt = FindSuspicion(ack.about)) {
    doubt->end = now + kSuspicionTimeout;
    doubt->second_hand = true;
  }
  std::erase_if(relays_, [&](const Relay& relay) {
    if (relay.number != ack.number) {
      return false;
    }
    Send(Datagram::Kind::kAck, relay.asker, ack.about, relay.requester_sequence,
         actions);
    return true;
  });
}

void Membership::RelayPing(const Datagram& ping_for, Moment now,
                           Actions& actions) {
  constexpr std::size_t kMaxRelays = 64;
  std::erase_if(relays_,
                [&](const Relay& relay) { return relay.end <= now.boot; });
  if (relays_.size() == kMaxRelays || table_.Find(ping_for.about) == nullptr) {
    return;
  }
  relays_.push_back(
      {ping_for.from, ping_for.number, ++number_, now.boot + 2 * kAckTimeout});
  Ping(ping_for.about, number_, actions);
}

// ---- time -------------------------------------------------------------------

Nanos Membership::ScaleTimeout(Nanos wait, Nanos now) const {
  return now < slow_until_ ? 2 * wait : wait;
}

Nanos Membership::Next() const {
  if (self_.state == State::kDown) {
    return Nanos::max();
  }
  Nanos next = next_period_;
  for (const auto& probe : probes_) {
    next = std::min(next, probe.helped ? probe.end : probe.help);
  }
  for (const auto& doubt : suspicions_) {
    next = std::min({next, doubt.again, doubt.end});
  }
  return next;
}

// This node was stalled, not the others: their acks may be queued in the
// socket.
void Membership::OnLate(Nanos late, Nanos now) {
  slow_until_ = now + kSlowModeDuration;
  probes_.clear();
  for (auto& doubt : suspicions_) {
    doubt.end = std::max(doubt.end + late, now + 2 * kAckTimeout);
  }
}

void Membership::Tick(Moment now, Actions& actions) {
  Nanos late = now.boot - Next();
  if (late < Nanos(0)) {
    return;
  }
  if (late > kStallThreshold) {
    OnLate(late, now.boot);
  }
  std::vector<NodeId> silent;
  for (auto& probe : probes_) {
    if (!probe.helped && probe.help <= now.boot) {
      ProbeIndirectly(probe, actions);
    }
    if (probe.end <= now.boot) {
      silent.push_back(probe.node);
    }
  }
  std::erase_if(probes_,
                [&](const Probe& probe) { return probe.end <= now.boot; });
  for (NodeId node : silent) {
    Suspect(node, now, actions);
  }
  ProbeSuspects(now, actions);
  if (next_period_ <= now.boot) {
    next_period_ = std::max(next_period_ + kPeriod, now.boot + kPeriod / 2);
    ProbeNext(now, actions);
  }
}

void Membership::ProbeNext(Moment now, Actions& actions) {
  if (const Member* next = table_.NextProbeTarget(random_)) {
    probes_.push_back({next->node, ++number_,
                       now.boot + ScaleTimeout(kIndirectProbeDelay, now.boot),
                       now.boot + ScaleTimeout(kAckTimeout, now.boot)});
    Ping(next->node, number_, actions);
  }
  if (random_() % kRetry == 0) {
    for (NodeId node : table_.PickRandom(1, random_, [](const Member& member) {
           return member.state == State::kDown && member.silent;
         })) {
      Ping(node, ++number_, actions);
    }
  }
}

void Membership::ProbeIndirectly(Probe& probe, Actions& actions) {
  probe.helped = true;
  Ping(probe.node, probe.number, actions);
  for (NodeId helper :
       table_.PickRandom(kIndirectProbes, random_, [&](const Member& member) {
         return IsResponsive(member) && member.node != probe.node;
       })) {
    Send(Datagram::Kind::kPingFor, helper, probe.node, probe.number, actions);
  }
}

// ---- suspicion --------------------------------------------------------------

Membership::Suspicion* Membership::FindSuspicion(NodeId node) {
  auto found = std::ranges::find(suspicions_, node, &Suspicion::node);
  return found == suspicions_.end() ? nullptr : &*found;
}

void Membership::Suspect(NodeId node, Moment now, Actions& actions) {
  const Member* member = table_.Find(node);
  if (member == nullptr || member->state == State::kDown ||
      FindSuspicion(node) != nullptr) {
    return;
  }
  suspicions_.push_back({node, member->version(), now.boot,
                         now.boot + ScaleTimeout(kSuspicionTimeout, now.boot),
                         false});
  if (!member->silent) {
    Hear({node, member->version(), member->state, Reason::kSuspected,
          self_.node, 0, now.real},
         now, actions);
    // Nodes that know of the suspicion accept a later "down" event at once.
    GossipNow(actions);
  }
}

void Membership::ProbeSuspects(Moment now, Actions& actions) {
  std::vector<Suspicion> over;
  for (auto& doubt : suspicions_) {
    if (doubt.end <= now.boot) {
      over.push_back(doubt);
    } else if (doubt.again <= now.boot) {
      doubt.again = now.boot + kSuspectPingInterval;
      Ping(doubt.node, ++number_, actions);
    }
  }
  for (const auto& doubt : over) {
    GiveUp(doubt, now, actions);
  }
}

void Membership::GiveUp(const Suspicion& doubt, Moment now, Actions& actions) {
  std::erase_if(suspicions_,
                [&](const Suspicion& old) { return old.node == doubt.node; });
  const Member* member = table_.Find(doubt.node);
  if (member->version() != doubt.version || !member->silent) {
    return;
  }
  const Event* told = history_.Find(doubt.node, doubt.version, State::kDown);
  Event event =
      told != nullptr ? *told : Event{doubt.node,   doubt.version,
                                      State::kDown, Reason::kNoAnswer,
                                      self_.node,   history_.NextOrder(),
                                      now.real};
  Hear(event, now, actions);
  if (told == nullptr) {
    GossipNow(actions);
  }
}

}  // namespace ssi::balancer
