#include "balancer/member_table.h"

#include <algorithm>
#include <numeric>

namespace ssi::balancer {

std::uint64_t DigestOf(const Member& member) {
  // Excludes suspicion, which changes even in a healthy cluster.
  std::uint64_t digest = Mix(Raw(member.node), member.incarnation);
  return Mix(digest, std::uint64_t{member.round} << 8 |
                         static_cast<std::uint64_t>(member.state));
}

void MemberTable::Walk::Begin(std::size_t count, const Random& random) {
  size = count;
  left = count;
  at = random() % count;
  do {
    stride = 1 + random() % count;
  } while (std::gcd(stride, count) != 1);
}

std::size_t MemberTable::Walk::Next() {
  at = (at + stride) % size;
  --left;
  return at;
}

const Member* MemberTable::Find(NodeId node) const {
  auto found = std::ranges::lower_bound(members_, node, {}, &Member::node);
  return found == members_.end() || found->node != node ? nullptr : &*found;
}

void MemberTable::Set(const Member& member) {
  auto place =
      std::ranges::lower_bound(members_, member.node, {}, &Member::node);
  if (place == members_.end() || place->node != member.node) {
    members_.insert(place, member);
  } else {
    digest_ -= DigestOf(*place);
    *place = member;
  }
  digest_ += DigestOf(member);
}

void MemberTable::Remove(NodeId node) {
  if (const Member* member = Find(node)) {
    digest_ -= DigestOf(*member);
    members_.erase(members_.begin() + (member - members_.data()));
  }
}

void MemberTable::Add(std::vector<Member> members) {
  for (const auto& member : members) {
    digest_ += DigestOf(member);
  }
  if (!std::ranges::is_sorted(members, {}, &Member::node)) {
    std::ranges::sort(members, {}, &Member::node);
  }
  auto old = static_cast<std::ptrdiff_t>(members_.size());
  members_.reserve(members_.size() + members.size());
  members_.insert(members_.end(), members.begin(), members.end());
  std::ranges::inplace_merge(members_, members_.begin() + old, {},
                             &Member::node);
}

const Member* MemberTable::NextProbeTarget(const Random& random) {
  // At most the rest of one round and all of another.
  for (std::size_t tries = 2 * members_.size(); tries > 0; --tries) {
    if (walk_.left == 0 || walk_.size != members_.size()) {
      walk_.Begin(members_.size(), random);
    }
    const Member& member = members_[walk_.Next()];
    if (member.state != State::kDown) {
      return &member;
    }
  }
  return nullptr;
}

std::vector<NodeId> MemberTable::PickRandom(
    std::size_t most, const Random& random,
    const std::function<bool(const Member&)>& fits) const {
  constexpr std::size_t kLooks = 64;
  std::vector<NodeId> some;
  if (members_.empty()) {
    return some;
  }
  Walk walk;
  walk.Begin(members_.size(), random);
  walk.left = std::min(walk.left, kLooks);
  while (walk.left > 0 && some.size() < most) {
    const Member& member = members_[walk.Next()];
    if (fits(member)) {
      some.push_back(member.node);
    }
  }
  return some;
}

}  // namespace ssi::balancer
