// The part of Peers that forgets the workers that have ended.
#include <algorithm>

#include "node/membership/peers.h"

namespace ssi {

bool Peers::IsHidden(const Peer& peer) const {
  return !peer.info.pool_tag().empty() && clock_.Boot() >= peer.listed_until;
}

// A worker is forgotten when its last event has left the history. All nodes
// have the same history, so they forget the same workers and their digests
// agree. Until then its entry outranks the stale reports of a node that thaws.
void Peers::ForgetEndedWorkers() {
  std::set<balancer::NodeId> ended;
  for (const auto& [id, peer] : peers_) {
    const balancer::Member* member = membership_.Find(id);
    if (!peer.info.pool_tag().empty() && member != nullptr &&
        member->state == balancer::State::kDown) {
      ended.insert(id);
    }
  }
  for (const balancer::Event& event : membership_.history().events()) {
    ended.erase(event.node);
    ended.erase(event.by);
  }
  for (const balancer::NodeId id : ended) {
    membership_.Forget(id);
    routes_.Forget(id);
    board_.Forget(id);
    peers_.erase(id);
  }
}

}  // namespace ssi
