// Writes that dirty-page tracking (write_tracker.h) cannot see. Once the kernel
// has pinned a page, it writes there without consulting the page table, so a
// page that is write-protected in between changes without becoming dirty.
#ifndef SSI_PROCESS_UNSEEN_WRITES_H_
#define SSI_PROCESS_UNSEEN_WRITES_H_

#include <shared_mutex>

#include "base/ids.h"

namespace ssi {

// Hold it shared to write into another process, exclusive to write-protect.
std::shared_mutex& MarksLock();

// Whether the process has a file open whose reads may pin their buffer: one
// with O_DIRECT, or one on a file system that can bypass the page cache by
// itself, as FUSE and Lustre do. Waits for no file server.
bool MayPinReadBuffers(HostPid pid);

}  // namespace ssi

#endif  // SSI_PROCESS_UNSEEN_WRITES_H_
