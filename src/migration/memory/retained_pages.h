// Retained pages: when a process leaves home, its stand-in (the caller) keeps
// the large mappings as a cache. They are moved to a separate address range
// with mremap(2) and marked MADV_FREE, so the kernel may reclaim them and any
// page may read as zeros. Pages that are unchanged when the process returns
// need not be sent (migration/memory/page_hashes.h).
#ifndef SSI_MIGRATION_MEMORY_RETAINED_PAGES_H_
#define SSI_MIGRATION_MEMORY_RETAINED_PAGES_H_

#include <vector>

#include "migration/memory/staging_area.h"
#include "process/tracing/call_runner.h"

namespace ssi {

// Retains the large mappings that do not overlap `needed`. Returns their new
// addresses; the result has no parts if nothing was retained.
StagingArea RetainPages(CallRunner& runner, const std::vector<Vma>& vmas,
                        const std::vector<MemoryRun>& needed);

// Returns true for a stand-in with retained pages, whose apparent memory use is
// effectively free memory.
bool HasRetainedPages(HostPid pid);

// Returns true if no rlimit or strict overcommit counts the process's address
// space.
bool HasUnlimitedAddressSpace(HostPid pid);

}  // namespace ssi

#endif  // SSI_MIGRATION_MEMORY_RETAINED_PAGES_H_
