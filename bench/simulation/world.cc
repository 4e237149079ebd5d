#include "simulation/world.h"

#include <algorithm>

namespace ssi::simulation {

using balancer::Actions;
using balancer::Datagram;
using balancer::FullState;
using balancer::Member;
using balancer::Membership;
using balancer::NodeId;
using balancer::State;
using namespace std::chrono_literals;

namespace {

// The first that happens is on top of the heap.
constexpr auto kIsLater = [](const auto& one, const auto& other) {
  return std::tie(one.at, one.number) > std::tie(other.at, other.number);
};

}  // namespace

World::World(std::size_t nodes, std::uint64_t seed, Network network)
    : random_(seed), network_(network), nodes_(nodes) {
  now_ = 1h;
}

balancer::Moment World::Now() const {
  constexpr Nanos kYear = 365 * 24h;
  return {now_, now_ + 50 * kYear};
}

double World::Chance() {
  return std::uniform_real_distribution<double>(0, 1)(random_);
}

// ---- nodes ------------------------------------------------------------------

void World::Create(Index one) {
  Node& node = nodes_[one];
  ++node.life;
  node.paused = false;
  node.inbox.clear();
  node.timer = Nanos::max();
  node.board = balancer::LoadBoard(IdOf(one));
  node.membership = std::make_unique<Membership>(
      IdOf(one), static_cast<std::uint64_t>(Now().real.count()),
      [this] { return random_(); }, Now());
}

void World::Settle() {
  FullState all;
  for (Index one = 0; one < size(); ++one) {
    all.members.push_back({IdOf(one),
                           static_cast<std::uint64_t>(Now().real.count()), 1,
                           State::kUp, false});
  }
  for (Index one = 0; one < size(); ++one) {
    Create(one);
    nodes_[one].membership = std::make_unique<Membership>(
        all.members[one], [this] { return random_(); }, Now());
    nodes_[one].membership->Merge(all, Now(), actions_);
    actions_ = {};
    Act(one);
  }
}

void World::Start(Index one, Index other) {
  Create(one);
  if (one != other) {
    Sync(one, other);
  }
  nodes_[one].membership->Announce(State::kUp, Now(), actions_);
  Act(one);
}

void World::Crash(Index one) {
  nodes_[one].membership.reset();
  ++nodes_[one].life;
}

void World::Leave(Index one) {
  nodes_[one].membership->Announce(State::kDown, Now(), actions_);
  Act(one);
  Crash(one);
}

void World::Pause(Index one, bool loses) {
  nodes_[one].paused = true;
  nodes_[one].loses = loses;
}

void World::Continue(Index one) {
  Node& node = nodes_[one];
  if (!std::exchange(node.paused, false) || node.membership == nullptr) {
    return;
  }
  // The worst order: its timers speak before it has read what others said.
  node.membership->Tick(Now(), actions_);
  Act(one);
  for (const auto& datagram : std::exchange(node.inbox, {})) {
    Deliver(one, datagram);
  }
}

bool World::Reaches(Index one, Index other) const {
  return Runs(other) && nodes_[one].side == nodes_[other].side;
}

// ---- time -------------------------------------------------------------------

void World::Push(ScheduledEvent later) {
  later.number = ++number_;
  queue_.push_back(std::move(later));
  std::ranges::push_heap(queue_, kIsLater);
}

void World::At(Nanos time, std::function<void()> what) {
  Push({time, 0, 0, 0, nullptr, std::move(what)});
}

void World::Run(Nanos until) {
  while (!queue_.empty() && queue_.front().at <= until) {
    std::ranges::pop_heap(queue_, kIsLater);
    ScheduledEvent next = std::move(queue_.back());
    queue_.pop_back();
    now_ = next.at;
    Happen(next);
  }
  now_ = until;
}

void World::Happen(ScheduledEvent& later) {
  if (later.call) {
    later.call();
    return;
  }
  Node& node = nodes_[later.node];
  if (later.datagram != nullptr) {
    if (node.membership != nullptr) {
      Deliver(later.node, *later.datagram);
    }
  } else if (later.life == node.life && later.at == node.timer) {
    node.timer = Nanos::max();
    if (!node.paused) {
      node.membership->Tick(Now(), actions_);
      Act(later.node);
    }
  }
}

// ---- the network ------------------------------------------------------------

void World::Deliver(Index to, const Datagram& datagram) {
  constexpr std::size_t kSocketHolds = 250;
  Node& node = nodes_[to];
  if (node.paused) {
    if (!node.loses && node.inbox.size() < kSocketHolds) {
      node.inbox.push_back(datagram);
    }
    return;
  }
  node.board.Merge(datagram.loads, now_);
  node.membership->Receive(datagram, Now(), actions_);
  Act(to);
}

void World::Transmit(Index from, Actions::Send& send) {
  Index to = IndexOf(send.to);
  if (send.datagram.kind != Datagram::Kind::kPingFor) {
    send.datagram.loads = nodes_[from].board.Window(send.to, now_);
  }
  ++counts_.datagrams;
  counts_.bytes += SizeOf(send.datagram);
  CountSuspicions(send.datagram, from);
  int copies = (Chance() >= network_.loss ? 1 : 0) +
               (Chance() < network_.duplicates ? 1 : 0);
  for (; copies > 0 && Reaches(from, to); --copies) {
    auto span = static_cast<double>(
        (network_.most_delay - network_.least_delay).count());
    Nanos delay = network_.least_delay +
                  Nanos(static_cast<std::int64_t>(span * Chance()));
    Push({now_ + delay, 0, to, 0, std::make_unique<Datagram>(send.datagram),
          nullptr});
  }
}

void World::Sync(Index one, Index other) {
  if (!Reaches(one, other) || nodes_[other].paused) {
    return;
  }
  FullState ours = nodes_[one].membership->GetFullState();
  FullState theirs = nodes_[other].membership->GetFullState();
  ++counts_.syncs;
  counts_.stream_bytes += SizeOf(ours) + SizeOf(theirs);
  nodes_[one].membership->Merge(theirs, Now(), actions_);
  Act(one);
  nodes_[other].membership->Merge(ours, Now(), actions_);
  Act(other);
}

void World::Act(Index one) {
  Node& node = nodes_[one];
  Actions actions = std::exchange(actions_, {});
  for (auto& send : actions.send) {
    Transmit(one, send);
  }
  for (const auto& changed : actions.changes) {
    if (changed.state == State::kDown) {
      node.board.Forget(changed.node);
    }
    Judge(one, changed);
  }
  for (NodeId with : actions.sync) {
    At(now_ + 1ms, [this, one, with, life = node.life] {
      if (nodes_[one].life == life && !nodes_[one].paused) {
        Sync(one, IndexOf(with));
      }
    });
  }
  Nanos next = std::max(node.membership->Next(), now_);
  if (next < node.timer) {
    node.timer = next;
    Push({next, 0, one, node.life, nullptr, nullptr});
  }
}

// ---- what is counted --------------------------------------------------------

void World::Judge(Index seer, const Member& changed) {
  Index index = IndexOf(changed.node);
  if (changed.state == State::kDown && changed.silent && Reaches(seer, index) &&
      !nodes_[index].paused &&
      membership(index).self().incarnation == changed.incarnation) {
    ++counts_.deaths;
  }
  if (on_change) {
    on_change(seer, changed);
  }
}

void World::CountSuspicions(const Datagram& datagram, Index from) {
  for (const auto& event : datagram.events) {
    // Who suspects a node tells it so itself.
    if (event.reason == balancer::Reason::kSuspected &&
        event.by == IdOf(from) && event.node == datagram.about &&
        datagram.kind == Datagram::Kind::kPing &&
        Reaches(from, IndexOf(event.node)) &&
        !nodes_[IndexOf(event.node)].paused) {
      ++counts_.suspicions;
    }
  }
}

std::size_t World::CountViews(Index one, State state) const {
  std::size_t count = 0;
  for (Index seer = 0; seer < size(); ++seer) {
    const Member* member =
        Runs(seer) ? membership(seer).Find(IdOf(one)) : nullptr;
    count += member != nullptr && member->state == state ? 1U : 0U;
  }
  return count;
}

bool World::Agree() const {
  std::optional<std::uint64_t> digest;
  for (const auto& node : nodes_) {
    if (node.membership != nullptr &&
        digest.value_or(node.membership->digest()) !=
            node.membership->digest()) {
      return false;
    }
    if (node.membership != nullptr) {
      digest = node.membership->digest();
    }
  }
  return true;
}

// As src/node encodes them, roughly: see SizeOf in the header.
std::size_t SizeOf(const Datagram& datagram) {
  constexpr std::size_t kHeaders = 28 + 52;  // IP and UDP, encryption
  return kHeaders + 36 + 52 * datagram.events.size() +
         66 * datagram.loads.size();
}

std::size_t SizeOf(const FullState& state) {
  return 28 * state.members.size() + 52 * state.history.size();
}

}  // namespace ssi::simulation
