#include "process/memory/pre_copy_rounds.h"

#include "process/memory/large_areas.h"
#include "process/memory/memory_runs.h"
#include "process/memory/untracked_writes.h"

namespace ssi {

PreCopyRounds::Changes PreCopyRounds::Take() {
  const auto areas =
      LargeAreas(ReadVmaRanges(pid_).value_or(std::vector<Vma>()));
  const std::vector<MemoryRun> before = std::exchange(areas_, RunsOf(areas));
  // /proc may show a half-finished change of the mappings, so a range that
  // seems unmapped may still exist and be write-protected.
  Changes changes{Without(before, areas_), {}};
  Owe(changes.gone);
  std::vector<MemoryRun> written;
  for (const Vma& area : areas) {
    if (!tracker_.Take(area, written)) {
      Owe(areas_);  // or the process has exited
      return changes;
    }
  }
  changes.written = Together(written, Common(owed_, areas_));
  owed_ = Without(owed_, areas_);
  const auto pinned = PinnedPages(pid_);
  Owe(pinned ? Common(*pinned, changes.written) : changes.written);
  return changes;
}

void PreCopyRounds::Owe(const std::vector<MemoryRun>& runs) {
  owed_ = Together(owed_, runs);
}

Result<DirtyPageTracker::Pages> PreCopyRounds::Rest(
    const std::vector<Vma>& areas) const {
  DirtyPageTracker::Pages pages;
  for (const Vma& area : areas) {
    SSI_TRY(tracker_.Look(area, pages));
  }
  pages.contents = Together(pages.contents, {});
  pages.written = Together(pages.written, Common(pages.contents, owed_));
  return pages;
}

std::vector<MemoryRun> PreCopyRounds::WrittenOf(
    const std::vector<Vma>& areas,
    const std::vector<MemoryRun>& contents) const {
  std::vector<MemoryRun> unmarked;
  for (const Vma& area : areas) {
    tracker_.AddUnmarked(area, unmarked);
  }
  return Common(contents, Together(unmarked, owed_));
}

bool IsWorthAnother(const std::vector<PreCopyRound>& rounds) {
  constexpr std::size_t kMostRounds = 20;
  // Small enough to send almost instantly. Another round would find about as
  // much.
  constexpr std::uint64_t kLittle = std::uint64_t{4} << 20;
  if (rounds.empty()) {
    return true;
  }
  const std::uint64_t last = rounds.back().written;
  if (last <= kLittle || rounds.size() >= kMostRounds) {
    return false;
  }
  // The first round sends everything, the second the pages dirtied meanwhile.
  // Later rounds must shrink.
  return rounds.size() < 3 || last < rounds[rounds.size() - 2].written / 10 * 8;
}

}  // namespace ssi
