#include "fs/order/access_order.h"

#include <algorithm>
#include <atomic>

namespace ssi {

void AccessOrder::MirrorTo(OrderState& shared) {
  shared = unshared_;
  state_ = &shared;
}

void AccessOrder::SetAcquireMode(AcquireMode mode) {
  std::atomic_ref(state_->acquire_mode).store(mode);
}

void AccessOrder::SetUntrapped(AccessEffects effects) {
  if (untrapped_.acquires != effects.acquires) {
    OnAcquired();  // outlasts the untrapped ones
    std::atomic_ref(state_->may_read_cache).store(!effects.acquires);
  }
  untrapped_ = effects;
}

void AccessOrder::OnReachableWrites() {
  has_reachable_writes_ = true;
  std::atomic_ref(state_->may_always_stat).store(false);
}

void AccessOrder::OnWriteBehind() {
  ++writes_;
  std::atomic_ref(state_->may_release).store(false);
}

void AccessOrder::OnAcquired() {
  ++std::atomic_ref(state_->acquires);
}

std::uint64_t AccessOrder::Acquires() const {
  return std::atomic_ref(state_->acquires).load();
}

bool AccessOrder::NeedsFence(AccessEffects next) const {
  return (next.releases && writes_ != fenced_writes_) ||
         (next.reads_cache &&
          (untrapped_.acquires || Acquires() != state_->fenced_acquires));
}

void AccessOrder::EndFence(Fence fence, Cache cache) {
  fenced_writes_ = std::max(fenced_writes_, fence.writes);
  std::atomic_ref(state_->may_release).store(writes_ == fenced_writes_);
  if (cache == Cache::kCurrent) {
    std::atomic_ref(state_->fenced_acquires).store(fence.acquires);
  }
}

}  // namespace ssi
