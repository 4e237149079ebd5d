// What one checkpoint has cost. A task's supervisor sends it to the task host,
// which plans the next saves by it.
#ifndef SSI_CHECKPOINT_SAVE_COST_H_
#define SSI_CHECKPOINT_SAVE_COST_H_

#include <cstdint>

#include "base/clock.h"

namespace ssi::checkpoint {

// Of memory and private files, before compression.
struct PageCost {
  std::uint64_t read_bytes = 0;
  std::uint64_t new_bytes = 0;
  std::uint64_t expiring_bytes = 0;  // that the next checkpoint writes again
  Nanos write_time{};                // to compress, write and sync the new ones
};

struct SaveCost {
  PageCost pages;
  Nanos pause{};
  Nanos duration{};  // from the start of the pause until it is on disk
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SAVE_COST_H_
