#ifndef SSI_PROCESS_MEMORY_DIRTY_PAGE_TRACKER_H_
#define SSI_PROCESS_MEMORY_DIRTY_PAGE_TRACKER_H_

#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "process/tracing/injector.h"
#include "process/memory/memory.h"
#include "process/memory/vmas.h"

namespace ssi {

// Which pages of a process were written to since the last look, while it runs:
// by the program, or by the kernel for it. The first write to a page after a
// look takes 2 us longer.
//
// Owner:      who copies the memory of a process that goes on.
// Threads:    begun in the tracer's, with the process stopped; then one at a
//             time, any.
// Invariants: the process has no descriptor of it. Marks in its page tables go
//             with this object.
// Errors:     none where the kernel cannot tell (before Linux 6.7), or the
//             process has executed another program: then all counts as written.
class DirtyPageTracker {
 public:
  // One that cannot tell.
  explicit DirtyPageTracker(HostPid pid) : pid_(pid) {}
  // `calls`: into the process, which is stopped.
  static Result<DirtyPageTracker> Begin(Injector& calls, HostPid pid);

  // Whether the kernel can tell.
  [[nodiscard]] bool tracks() const { return userfault_.valid(); }

  // The pages of private memory without a file that have contents and were
  // written to since the last Take, or were never taken; appends, in order of
  // address. A page that is written to meanwhile is in this answer or in the
  // next, or in both. What was dropped is in none.
  Status Take(const Vma& area, std::vector<MemoryRun>& written) const;

  struct Pages {
    std::vector<MemoryRun> contents;  // all that have some
    std::vector<MemoryRun> written;   // those of them that Take would give
  };
  // Takes nothing. For a process that is stopped.
  Status Look(const Vma& area, Pages& pages) const;
  // All but the pages that are known to be as they were taken, also some
  // without contents; appends. Ten times as quick as Look.
  void AddUnmarked(const Vma& area, std::vector<MemoryRun>& runs) const;

 private:
  DirtyPageTracker(HostPid pid, UniqueFd userfault)
      : pid_(pid), userfault_(std::move(userfault)) {}
  [[nodiscard]] bool Register(const Vma& area) const;

  HostPid pid_;
  UniqueFd userfault_;  // not valid: the kernel cannot tell
};

}  // namespace ssi

#endif  // SSI_PROCESS_MEMORY_DIRTY_PAGE_TRACKER_H_
