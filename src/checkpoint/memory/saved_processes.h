// Reads from CRIU's images what the plan of a restore needs to know about each
// process, and edits them by that plan. Used by MemoryRefill.
#ifndef SSI_CHECKPOINT_MEMORY_SAVED_PROCESSES_H_
#define SSI_CHECKPOINT_MEMORY_SAVED_PROCESSES_H_

#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/memory/refill_plan.h"

namespace ssi::checkpoint {

struct SavedProcess {
  HostPid pid{};
  unsigned image = 0;  // N of pages-N.img
  SavedMemory memory;  // without `pages`
};

// Omits zombies. Parents precede their children.
Result<std::vector<SavedProcess>> ReadSavedProcesses(const std::string& images);

// Splits its mappings, and hides the parts that will be installed.
Status AdaptImagesToPlan(const std::string& images, const SavedProcess& process,
                         const RefillPlan& plan);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_MEMORY_SAVED_PROCESSES_H_
