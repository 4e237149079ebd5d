// Bookkeeping for iterative pre-copy: determines which pages of a process's
// large mappings must be sent in each round and after the freeze. Used by
// PreCopySender, for each of its processes.
#ifndef SSI_MIGRATION_MEMORY_PRE_COPY_ROUNDS_H_
#define SSI_MIGRATION_MEMORY_PRE_COPY_ROUNDS_H_

#include <cstdint>
#include <utility>
#include <vector>

#include "migration/memory/dirty_page_tracker.h"
#include "migration/memory/page_hash_table.h"

namespace ssi {

// Owner:   the sender.
// Threads: any, one at a time.
class PreCopyRounds {
 public:
  explicit PreCopyRounds(DirtyPageTracker tracker)
      : tracker_(std::move(tracker)) {}
  [[nodiscard]] HostPid pid() const { return tracker_.pid(); }
  [[nodiscard]] const DirtyPageTracker& tracker() const { return tracker_; }
  [[nodiscard]] bool tracks() const { return tracker_.tracks(); }
  // If true, the pages reported below only may be dirty.
  [[nodiscard]] bool NeedsHashes() const {
    return tracks() && !tracker_.IsExact();
  }

  struct Changes {
    std::vector<MemoryRun> gone;  // unmapped ranges
    std::vector<MemoryRun> written;
  };
  // Returns the changes since the last call; initially all populated pages.
  Changes Take();
  // Marks runs as dirty again, for example because they were not sent after
  // all.
  void MarkDirty(const std::vector<MemoryRun>& runs);
  // Scans without starting a round; `written` is complete if the process is
  // stopped.
  [[nodiscard]] Result<DirtyPageTracker::Pages> Rest(
      const std::vector<Vma>& areas) const;
  // Returns only the dirty pages, for a caller that knows the populated ones.
  [[nodiscard]] std::vector<MemoryRun> DirtyPagesOf(
      const std::vector<Vma>& areas,
      const std::vector<MemoryRun>& contents) const;
  // Returns about how many bytes have changed since Take().
  [[nodiscard]] std::uint64_t EstimateDirtyBytes() const;

 private:
  void HashSample();

  DirtyPageTracker tracker_;
  std::vector<MemoryRun> areas_;         // as they were last seen
  std::vector<MemoryRun> forced_dirty_;  // dirty regardless of the tracker
  // If NeedsHashes(): the pages of the last round, and a sample of them.
  std::vector<MemoryRun> taken_;
  std::vector<MemoryRun> sample_;
  memory::PageHashTable sample_hashes_{0};
};

// Returns true if another round would reduce the downtime, given the dirty
// bytes of each round so far. Pure.
bool IsWorthAnotherRound(const std::vector<std::uint64_t>& rounds);

}  // namespace ssi

#endif  // SSI_MIGRATION_MEMORY_PRE_COPY_ROUNDS_H_
