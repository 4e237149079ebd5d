// The member list of the SWIM protocol, with randomized round-robin selection
// of probe targets. Used by Membership.
#ifndef SSI_BALANCER_MEMBER_TABLE_H_
#define SSI_BALANCER_MEMBER_TABLE_H_

#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "balancer/events.h"

namespace ssi::balancer {

// One node's view of a member.
struct Member {
  NodeId node{};
  std::uint64_t incarnation = 0;
  std::uint32_t round = 0;
  State state = State::kComingUp;
  // The member is unresponsive: either suspected (shown to users as the reason
  // for its state) or declared down for not answering.
  bool silent = false;

  [[nodiscard]] Version version() const { return {incarnation, round}; }
};

[[nodiscard]] std::uint64_t DigestOf(const Member& member);

// Holds all nodes but this one. Kept compact because the simulator has
// thousands of tables with thousands of members each.
class MemberTable {
 public:
  using Random = std::function<std::uint64_t()>;

  [[nodiscard]] const Member* Find(NodeId node) const;
  void Set(const Member& member);
  void Remove(NodeId node);
  // Inserts members that are not in the table yet.
  void Add(std::vector<Member> members);
  [[nodiscard]] std::span<const Member> members() const { return members_; }
  // Equal tables have equal digests.
  [[nodiscard]] std::uint64_t digest() const { return digest_; }

  // Returns the next probe target, or nullptr if there is none. Each pass
  // visits every member that is not down once, in a new random order.
  [[nodiscard]] const Member* NextProbeTarget(const Random& random);
  // Returns up to `most` distinct random members that satisfy `fits`. Examines
  // at most 64, so the cost does not depend on the cluster size.
  [[nodiscard]] std::vector<NodeId> PickRandom(
      std::size_t most, const Random& random,
      const std::function<bool(const Member&)>& fits) const;

 private:
  // Visits all indices below `size`, using a random start and a random stride
  // coprime to `size`.
  struct Walk {
    std::size_t size = 0;
    std::size_t at = 0;
    std::size_t stride = 1;
    std::size_t left = 0;

    void Begin(std::size_t count, const Random& random);
    std::size_t Next();
  };

  std::vector<Member> members_;  // by id
  std::uint64_t digest_ = 0;
  Walk walk_;
};

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_MEMBER_TABLE_H_
