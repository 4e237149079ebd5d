// The kernel writes to a page without a look at the page table once it has
// pinned it. A page that is marked in between (write_tracker.h) changes unseen.
#ifndef SSI_PROCESS_UNSEEN_WRITES_H_
#define SSI_PROCESS_UNSEEN_WRITES_H_

#include <shared_mutex>
#include <vector>

#include "base/ids.h"
#include "process/memory.h"

namespace ssi {

// Who writes into another process shares it; who marks pages has it alone.
std::shared_mutex& MarksLock();

// A device may be writing anywhere in its memory (O_DIRECT).
bool HasDirectFile(HostPid pid);
// The pages that its threads wait to have filled by a read, as FUSE does it.
std::vector<MemoryRun> PagesOfReads(HostPid pid);

}  // namespace ssi

#endif  // SSI_PROCESS_UNSEEN_WRITES_H_
