// Decides when a guest must wait for home, so that neither write-behind nor the
// read cache can be observed through a channel that bypasses home, such as a
// coherent shared directory. A pure state machine; Fences drives it.
#ifndef SSI_FS_ORDER_ACCESS_ORDER_H_
#define SSI_FS_ORDER_ACCESS_ORDER_H_

#include <cstdint>

#include "fs/order/order_state.h"

namespace ssi {

struct AccessEffects {
  bool reads_cache = false;
  bool acquires = false;  // may learn something without passing through home
  bool releases = false;  // may tell something that way

  AccessEffects operator|(AccessEffects other) const {
    return {reads_cache || other.reads_cache, acquires || other.acquires,
            releases || other.releases};
  }
  bool operator==(const AccessEffects&) const = default;
};

// A fence is a round trip to home. It is needed in two places only:
//
//   write-behind ── fence ──> release        home has executed the write
//   acquire ─────── fence ──> cached read    any invalidation has arrived
//
// Untrapped accesses, as through a mapping, may happen at any time. While they
// release there is no write-behind, and while they acquire each cached read
// needs its own fence.
//
// Owner:   the guest's Fences.
// Threads: event loop thread only. Guest threads count acquires concurrently.
class AccessOrder {
 public:
  // The accesses that precede a fence.
  struct Fence {
    std::uint64_t writes = 0;
    std::uint64_t acquires = 0;
  };

  AccessOrder() = default;
  ~AccessOrder() = default;
  AccessOrder(const AccessOrder&) = delete;
  AccessOrder& operator=(const AccessOrder&) = delete;

  // Keeps the state in `shared` from now on.
  void MirrorTo(OrderState& shared);
  void SetAcquireMode(AcquireMode mode);
  void SetUntrapped(AccessEffects effects);
  [[nodiscard]] AccessEffects untrapped() const { return untrapped_; }
  // Records that a path in a shared directory may lead to a file that has
  // write-behind.
  void OnReachableWrites();
  [[nodiscard]] bool HasReachableWrites() const {
    return has_reachable_writes_;
  }

  // The close of a written file counts too, if nobody waits for it.
  void OnWriteBehind();
  // Call after the access: an earlier fence does not cover it.
  void OnAcquired();
  [[nodiscard]] bool HasAcquired() const { return Acquires() != 0; }

  [[nodiscard]] bool NeedsFence(AccessEffects next) const;
  [[nodiscard]] Fence BeginFence() const { return {writes_, Acquires()}; }
  // Fences end in order. With kStale, the process can still read a file that
  // has been invalidated.
  enum class Cache : std::uint8_t { kCurrent, kStale };
  // So does a forwarded call, with kStale: home executes it after the writes.
  void EndFence(Fence fence, Cache cache);

 private:
  [[nodiscard]] std::uint64_t Acquires() const;

  OrderState unshared_{0, 0, AcquireMode::kTrap, true, true, true};
  OrderState* state_ = &unshared_;
  AccessEffects untrapped_;
  bool has_reachable_writes_ = false;
  std::uint64_t writes_ = 0;
  std::uint64_t fenced_writes_ = 0;
};

}  // namespace ssi

#endif  // SSI_FS_ORDER_ACCESS_ORDER_H_
