#include "migration/memory/pre_copy_rounds.h"

#include "process/kernel.h"
#include "process/memory/large_areas.h"
#include "process/memory/memory_runs.h"
#include "process/memory/untracked_writes.h"

namespace ssi {

PreCopyRounds::Changes PreCopyRounds::Take() {
  const auto areas = LargeAreas(tracker_.BeginRound());
  taken_.clear();
  const std::vector<MemoryRun> before = std::exchange(areas_, RunsOf(areas));
  // /proc may show a half-finished change of the mappings, so a range that
  // seems unmapped may still exist and be write-protected.
  Changes changes{SubtractRuns(before, areas_), {}};
  MarkDirty(changes.gone);
  std::vector<MemoryRun> written;
  for (const Vma& area : areas) {
    if (!tracker_.Take(area, written)) {
      MarkDirty(areas_);  // or the process has exited
      return changes;
    }
  }
  changes.written = UniteRuns(written, IntersectRuns(forced_dirty_, areas_));
  forced_dirty_ = SubtractRuns(forced_dirty_, areas_);
  const auto pinned = PinnedPages(pid());
  MarkDirty(pinned ? IntersectRuns(*pinned, changes.written) : changes.written);
  if (NeedsHashes()) {
    taken_ = UniteRuns(written, {});
    HashSample();
  }
  return changes;
}

void PreCopyRounds::HashSample() {
  constexpr std::uint64_t kSamplePages = 500;
  // Odd, because programs tend to write at strides that are powers of two.
  const std::uint64_t stride = (SizeOf(taken_) / kPageSize / kSamplePages) | 1;
  sample_.clear();
  sample_hashes_ = memory::PageHashTable(0);
  std::vector<MemoryRun> left = taken_;
  std::vector<std::byte> page(kPageSize);
  for (std::size_t next = 0; next < left.size();) {
    const std::uint64_t at =
        PopRuns(left, next, stride * kPageSize).front().address;
    if (ReadMemory(pid(), RemoteAddr{at}, page)) {
      sample_.push_back({at, kPageSize});
      sample_hashes_.Add(PageBatch{{sample_.back()}, page});
    }
  }
}

std::uint64_t PreCopyRounds::EstimateDirtyBytes() const {
  if (!tracker_.IsExact()) {
    return sample_.empty() ? 0
                           : SizeOf(taken_) / SizeOf(sample_) *
                                 SizeOf(sample_hashes_.Changed(pid(), sample_));
  }
  const auto pages =
      Rest(LargeAreas(ReadVmaRanges(pid()).value_or(std::vector<Vma>())));
  return pages ? SizeOf(pages->written) : 0;
}

void PreCopyRounds::MarkDirty(const std::vector<MemoryRun>& runs) {
  forced_dirty_ = UniteRuns(forced_dirty_, runs);
}

Result<DirtyPageTracker::Pages> PreCopyRounds::Rest(
    const std::vector<Vma>& areas) const {
  DirtyPageTracker::Pages pages;
  for (const Vma& area : areas) {
    SSI_TRY(tracker_.Look(area, pages));
  }
  pages.contents = UniteRuns(pages.contents, {});
  pages.written =
      UniteRuns(SubtractRuns(pages.written, tracker_.CleanPages(taken_)),
                IntersectRuns(pages.contents, forced_dirty_));
  return pages;
}

std::vector<MemoryRun> PreCopyRounds::DirtyPagesOf(
    const std::vector<Vma>& areas,
    const std::vector<MemoryRun>& contents) const {
  std::vector<MemoryRun> unmarked;
  for (const Vma& area : areas) {
    tracker_.AddPossiblyDirty(area, unmarked);
  }
  unmarked = SubtractRuns(unmarked, tracker_.CleanPages(taken_));
  return IntersectRuns(contents, UniteRuns(unmarked, forced_dirty_));
}

bool IsWorthAnotherRound(const std::vector<std::uint64_t>& rounds) {
  constexpr std::size_t kMaxRounds = 20;
  // Small enough to send almost instantly. Another round would find about as
  // much.
  constexpr std::uint64_t kConvergedBytes = std::uint64_t{4} << 20;
  if (rounds.empty()) {
    return true;
  }
  const std::uint64_t last = rounds.back();
  if (last <= kConvergedBytes || rounds.size() >= kMaxRounds) {
    return false;
  }
  // The first round sends everything, the second the pages dirtied meanwhile.
  // Later rounds must shrink.
  return rounds.size() < 3 || last < rounds[rounds.size() - 2] / 10 * 8;
}

}  // namespace ssi
