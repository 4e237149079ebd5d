// The part of AccessOrder (access_order.h) that the freestanding fast path
// handler reads and updates.
#ifndef SSI_FS_ORDER_ORDER_STATE_H_
#define SSI_FS_ORDER_ORDER_STATE_H_

#include <stdint.h>

namespace ssi {

// What the handler does with a call that acquires.
enum class AcquireMode : uint8_t {
  kTrap,    // the supervisor must see it first
  kCount,   // counts it once it has been executed
  kIgnore,  // there is no coherent directory
};

struct OrderState {
  uint64_t acquires;
  uint64_t fenced_acquires;
  AcquireMode acquire_mode;
  bool may_read_cache;   // if all acquires are fenced
  bool may_release;      // if the write ring is empty
  bool may_always_stat;  // otherwise a stat by path waits like a release
};

}  // namespace ssi

#endif  // SSI_FS_ORDER_ORDER_STATE_H_
