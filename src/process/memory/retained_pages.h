// The large areas of a process that has gone away, as they were then. Its
// stand-in has them at a place of their own, and has told the kernel that it
// may take them whenever memory is wanted (MADV_FREE): so any page may read as
// zeros. What is the same when the process returns need not be sent
// (migration/page_hashes.h).
#ifndef SSI_PROCESS_MEMORY_RETAINED_PAGES_H_
#define SSI_PROCESS_MEMORY_RETAINED_PAGES_H_

#include <vector>

#include "process/tracing/call_runner.h"
#include "process/memory/staging_area.h"

namespace ssi {

// Moves them there, but for areas that have something of `needed`. Returns
// where they are; no parts where nothing is left.
StagingArea LeavePages(CallRunner& runner, const std::vector<Vma>& vmas,
                 const std::vector<MemoryRun>& needed);

// Then it is a stand-in, and what memory it seems to have is as good as free.
bool HasRetainedPages(HostPid pid);

// Whether address space costs the process nothing: no limit counts it.
bool HasFreeAddressSpace(HostPid pid);

}  // namespace ssi

#endif  // SSI_PROCESS_MEMORY_RETAINED_PAGES_H_
