#include "tasks/host/held_slots.h"

#include <algorithm>
#include <utility>

namespace ssi::tasks {

void HeldSlots::OnGrant(const wire::SlotGrant& grant) {
  free_.insert(free_.end(), grant.more().begin(), grant.more().end());
  quota_ = grant.quota();
}

std::optional<wire::Slot> HeldSlots::Take(std::uint64_t task) {
  if (free_.empty() || used_.contains(task)) {
    return std::nullopt;
  }
  const wire::Slot& slot = used_[task] = std::move(free_.back());
  free_.pop_back();
  return slot;
}

void HeldSlots::Free(std::uint64_t task) {
  if (auto used = used_.extract(task)) {
    free_.push_back(std::move(used.mapped()));
  }
}

std::optional<wire::SlotUse> HeldSlots::Trim() {
  if (!wanted_) {
    return std::nullopt;
  }
  wire::SlotUse use;
  use.set_wanted(std::max(*wanted_, static_cast<std::uint32_t>(used_.size())));
  for (; !free_.empty() && held() > std::min(quota_, *wanted_);
       free_.pop_back()) {
    *use.add_returned() = std::move(free_.back());
  }
  const bool is_news = std::exchange(reported_, use.wanted()) != use.wanted();
  return is_news || !use.returned().empty() ? std::optional(use) : std::nullopt;
}

}  // namespace ssi::tasks
