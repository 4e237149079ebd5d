#include "balancer/load_board.h"

#include <algorithm>
#include <functional>

namespace ssi::balancer {

void LoadBoard::SetOwn(const Load& load, Nanos now) {
  own_ = {self_, now, load};
}

void LoadBoard::Put(const Entry& entry) {
  auto known = std::ranges::find(entries_, entry.node, &Entry::node);
  if (known != entries_.end()) {
    if (known->measured >= entry.measured) {
      return;
    }
    entries_.erase(known);
  }
  auto place = std::ranges::lower_bound(entries_, entry.measured,
                                        std::greater<>(), &Entry::measured);
  entries_.insert(place, entry);
  if (entries_.size() > kMaxLoads) {
    entries_.pop_back();
  }
}

void LoadBoard::Merge(const std::vector<AgedLoad>& loads, Nanos now) {
  for (const auto& told : loads) {
    if (told.node != self_ && told.age >= Nanos(0)) {
      Put({told.node, now - told.age, told.load});
    }
  }
}

void LoadBoard::Forget(NodeId node) {
  std::erase_if(entries_,
                [node](const Entry& entry) { return entry.node == node; });
}

void LoadBoard::Add(std::size_t most, NodeId except, Nanos now,
                    std::vector<AgedLoad>& loads) const {
  for (const auto& entry : entries_) {
    if (loads.size() >= most) {
      return;
    }
    if (entry.node != except) {
      loads.push_back({entry.node, now - entry.measured, entry.load});
    }
  }
}

std::vector<AgedLoad> LoadBoard::Window(NodeId to, Nanos now) const {
  std::vector<AgedLoad> loads;
  loads.reserve(kWindow);
  loads.push_back({self_, now - own_.measured, own_.load});
  Add(kWindow, to, now, loads);
  return loads;
}

std::vector<AgedLoad> LoadBoard::Newest(std::size_t most, Nanos now) const {
  std::vector<AgedLoad> loads;
  loads.reserve(std::min(most, entries_.size()));
  Add(most, self_, now, loads);
  return loads;
}

}  // namespace ssi::balancer
