// The slots that the node's daemon has granted to a task host. A slot passes
// from one task to the next without asking the daemon, until the batch no
// longer wants it or it is another's turn. Pure.
#ifndef SSI_TASKS_HOST_HELD_SLOTS_H_
#define SSI_TASKS_HOST_HELD_SLOTS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "proto/control.pb.h"

namespace ssi::tasks {

class HeldSlots {
 public:
  void OnGrant(const wire::SlotGrant& grant);
  void SetWanted(std::uint32_t wanted) { wanted_ = wanted; }

  // Returns a slot for `task`, if one is free.
  std::optional<wire::Slot> Take(std::uint64_t task);
  void Free(std::uint64_t task);

  // Gives up the surplus. Returns what the daemon must be told, if anything.
  std::optional<wire::SlotUse> Trim();

  [[nodiscard]] std::uint32_t held() const {
    return static_cast<std::uint32_t>(free_.size() + used_.size());
  }

 private:
  std::vector<wire::Slot> free_;
  std::map<std::uint64_t, wire::Slot> used_;
  std::uint32_t quota_ = 0;
  // Until home has spoken, its request to the daemon stands.
  std::optional<std::uint32_t> wanted_;
  std::optional<std::uint32_t> reported_;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOST_HELD_SLOTS_H_
