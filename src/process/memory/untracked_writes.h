// Handles writes that dirty page tracking (dirty_page_tracker.h) cannot see.
// Once the kernel has pinned a page, it writes there without consulting the
// page table, so a page that is write-protected in between changes without
// becoming dirty. Used by the tracker, the pre-copy code and memory.cc.
#ifndef SSI_PROCESS_MEMORY_UNTRACKED_WRITES_H_
#define SSI_PROCESS_MEMORY_UNTRACKED_WRITES_H_

#include <optional>
#include <shared_mutex>
#include <vector>

#include "base/ids.h"
#include "process/memory/memory.h"

namespace ssi {

// Hold it shared to write into another process, exclusive to write-protect.
std::shared_mutex& WriteProtectLock();

// Returns true if the process has a file open whose reads may pin their
// buffers: with O_DIRECT, or on a file system that bypasses the page cache by
// itself, as FUSE and Lustre do. Never blocks on a file server.
bool MayPinReadBuffers(HostPid pid);

// Returns the pages that reads in progress may have pinned. Returns nullopt
// (any page may be pinned) if such a file is open and a thread is running,
// because its syscall cannot be seen.
std::optional<std::vector<MemoryRun>> PinnedPages(HostPid pid);

}  // namespace ssi

#endif  // SSI_PROCESS_MEMORY_UNTRACKED_WRITES_H_
