// Dirty page tracking for a running process, using asynchronous userfaultfd(2)
// write protection and the PAGEMAP_SCAN ioctl (Linux 6.7). The stand-in and
// Body start a tracker; PreCopyRounds queries it.
#ifndef SSI_MEMORY_DIRTY_PAGE_TRACKER_H_
#define SSI_MEMORY_DIRTY_PAGE_TRACKER_H_

#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "process/memory/memory.h"
#include "process/memory/vmas.h"
#include "process/tracing/injector.h"

namespace ssi {

// Detects writes by the program and by the kernel on its behalf. The first
// write to a page after each Take() costs an extra 2 us.
//
// Owner:      the code that pre-copies the process's memory.
// Threads:    Begin() on the tracer thread, with the process stopped; then any
//             thread, one at a time.
// Invariants: the process holds no fd for the userfaultfd. Destroying this
//             object removes the write protection.
// Errors:     none if tracking is unavailable (before Linux 6.7) or the process
//             has called exec; all pages then count as dirty.
class DirtyPageTracker {
 public:
  // Creates a tracker that reports all pages as dirty.
  explicit DirtyPageTracker(HostPid pid) : pid_(pid) {}
  // Starts tracking. `calls` injects syscalls into the stopped process.
  static Result<DirtyPageTracker> Begin(Injector& calls, HostPid pid);

  [[nodiscard]] HostPid pid() const { return pid_; }
  // Returns true if the kernel tracks writes.
  [[nodiscard]] bool tracks() const { return userfault_.valid(); }

  // Appends, in address order, the populated pages of a private anonymous
  // mapping that are dirty since the last Take() or were never reported, and
  // write-protects them. A page written concurrently is reported by this call,
  // the next, or both. Discarded pages are not reported.
  Status Take(const Vma& area, std::vector<MemoryRun>& written) const;

  struct Pages {
    std::vector<MemoryRun> contents;  // all populated pages
    std::vector<MemoryRun> written;   // the subset that Take() would report
  };
  // Scans without write-protecting. Meant for a stopped process.
  Status Look(const Vma& area, Pages& pages) const;
  // Appends all pages that may be dirty, including some unpopulated ones. Ten
  // times faster than Look().
  void AddPossiblyDirty(const Vma& area, std::vector<MemoryRun>& runs) const;

 private:
  DirtyPageTracker(HostPid pid, UniqueFd userfault)
      : pid_(pid), userfault_(std::move(userfault)) {}
  [[nodiscard]] bool Register(const Vma& area) const;

  HostPid pid_;
  UniqueFd userfault_;  // invalid if tracking is unavailable
};

}  // namespace ssi

#endif  // SSI_MEMORY_DIRTY_PAGE_TRACKER_H_
