// Bookkeeping for iterative pre-copy: determines which pages of a process's
// large mappings must be sent in each round and after the freeze. Used by
// PreCopySender, for each of its processes.
#ifndef SSI_MEMORY_PRE_COPY_ROUNDS_H_
#define SSI_MEMORY_PRE_COPY_ROUNDS_H_

#include <cstdint>
#include <utility>
#include <vector>

#include "memory/dirty_page_tracker.h"

namespace ssi {

// Owner:   the sender.
// Threads: any, one at a time.
class PreCopyRounds {
 public:
  explicit PreCopyRounds(DirtyPageTracker tracker)
      : tracker_(std::move(tracker)) {}
  [[nodiscard]] HostPid pid() const { return tracker_.pid(); }
  // If false, all pages count as dirty in every round.
  [[nodiscard]] bool tracks() const { return tracker_.tracks(); }

  struct Changes {
    std::vector<MemoryRun> gone;  // unmapped ranges
    std::vector<MemoryRun> written;
  };
  // Returns the changes since the last call; initially all populated pages.
  Changes Take();
  // Marks runs as dirty again, for example because they were not sent after
  // all.
  void MarkDirty(const std::vector<MemoryRun>& runs);
  // Scans without starting a round; `written` is what Take() would report.
  // Exact if the process is stopped.
  [[nodiscard]] Result<DirtyPageTracker::Pages> Rest(
      const std::vector<Vma>& areas) const;
  // Returns only the dirty pages, for a caller that knows the populated ones.
  [[nodiscard]] std::vector<MemoryRun> DirtyPagesOf(
      const std::vector<Vma>& areas,
      const std::vector<MemoryRun>& contents) const;

 private:
  DirtyPageTracker tracker_;
  std::vector<MemoryRun> areas_;         // as they were last seen
  std::vector<MemoryRun> forced_dirty_;  // dirty regardless of the tracker
};

// Returns true if another round would reduce the downtime, given the dirty
// bytes of each round so far. Pure.
bool IsWorthAnotherRound(const std::vector<std::uint64_t>& rounds);

}  // namespace ssi

#endif  // SSI_MEMORY_PRE_COPY_ROUNDS_H_
