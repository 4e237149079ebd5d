// Decides how each part of a process's saved memory gets back into it, so that
// a restore needs no second copy. Pure; carried out by MemoryRefill.
#ifndef SSI_CHECKPOINT_MEMORY_REFILL_PLAN_H_
#define SSI_CHECKPOINT_MEMORY_REFILL_PLAN_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "checkpoint/pages/page_runs.h"
#include "process/memory/memory.h"

namespace ssi::checkpoint {

// Less than this is not worth a route of its own.
inline constexpr std::uint64_t kMinRefillBytes = std::uint64_t{256} << 10;

struct SavedMemory {
  // The index of its parent, if that runs the same program.
  std::optional<std::size_t> parent;
  std::vector<MemoryRun> areas;     // its private, anonymous, writable mappings
  std::vector<MemoryRun> contents;  // in the order of its pages image
  const PageRuns* pages = nullptr;  // of that image
  // Pages that the kernel writes to during the restore.
  std::vector<MemoryRun> needed_early;
};

struct RefillPart {
  enum class Route : std::uint8_t {
    kImage,  // in the temporary image
    // A hole in the image, and served when CRIU reads it. CRIU then lets a
    // child share the pages that equal its parent's.
    kServed,
    kInstalled,  // hidden from CRIU, and written into the restored process
  };
  bool operator==(const RefillPart&) const = default;

  Route route = Route::kImage;
  std::uint64_t address = 0;
  std::uint64_t size = 0;
  std::uint64_t source = 0;  // offset in the saved image
};

struct RefillPlan {
  // CRIU shares only mappings with equal bounds, and a heap grows after a fork.
  // So mappings are split at these addresses, in ascending order.
  std::vector<std::uint64_t> splits;
  // Cover its contents in order. Only those of kImage may span mappings.
  std::vector<RefillPart> parts;
};

std::vector<RefillPlan> PlanRefill(const std::vector<SavedMemory>& processes);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_MEMORY_REFILL_PLAN_H_
