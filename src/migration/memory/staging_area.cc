#include "migration/memory/staging_area.h"

#include <sys/mman.h>
#include <sys/syscall.h>

#include <algorithm>

#include "process/memory/large_areas.h"
#include "process/memory/memory_runs.h"
#include "process/tracing/agent_site.h"

namespace ssi {

namespace {

constexpr std::uint64_t kMinHeadroom = std::uint64_t{256} << 20;

MemoryRun WithRoom(const MemoryRun& run) {
  constexpr std::uint64_t kTable = StagingArea::kTable;
  const std::uint64_t room = std::max(kMinHeadroom, run.size / 2);
  const std::uint64_t begin = run.address - std::min(run.address, room);
  const std::uint64_t end = run.address + run.size + room;
  return {begin / kTable * kTable, (end / kTable - begin / kTable) * kTable};
}

}  // namespace

StagingArea StagingArea::For(const std::vector<Vma>& vmas,
                             const std::vector<MemoryRun>& contents) {
  const std::vector<MemoryRun> large = RunsOf(LargeAreas(vmas));
  std::vector<MemoryRun> runs;
  for (const MemoryRun& run : large) {
    runs = UniteRuns(runs, {WithRoom(run)});
  }
  auto used = [&contents](const MemoryRun& run) {
    return SizeOf(IntersectRuns(contents, {run}));
  };
  while (runs.size() > kMaxStagingParts) {
    runs.erase(std::ranges::min_element(runs, {}, used));
  }
  const auto free = FindFree(vmas, SizeOf(runs) + kTable, kFrom, kSiteFrom);
  StagingArea staging;
  std::uint64_t at = (free.value_or(0) + kTable - 1) / kTable * kTable;
  for (const MemoryRun& run : free ? runs : std::vector<MemoryRun>()) {
    const bool is_dense =
        used(run) * 10 >= SizeOf(IntersectRuns(large, {run})) * 9;
    staging.parts.push_back({run, at, is_dense ? 1U : 0U});
    at += run.size;
  }
  return staging;
}

bool StagingArea::IsSound() const {
  constexpr std::uint64_t kAddressLimit = std::uint64_t{1} << 57;
  std::uint64_t end = 0;
  std::uint64_t at = Whole().address;
  for (const auto& [run, place, is_dense] : parts) {
    const std::uint64_t bits = run.address | run.size | place;
    if (bits >= kAddressLimit || bits % kPageSize != 0 || run.address < end ||
        place != at) {
      return false;
    }
    end = run.address + run.size;
    at += run.size;
  }
  return true;
}

MemoryRun StagingArea::Whole() const {
  return parts.empty() ? MemoryRun{0, 0}
                       : MemoryRun{parts.front().at, parts.back().at +
                                                         parts.back().run.size -
                                                         parts.front().at};
}

std::vector<MemoryRun> StagingArea::Runs() const {
  std::vector<MemoryRun> runs;
  std::ranges::transform(parts, std::back_inserter(runs), &StagingPart::run);
  return runs;
}

const StagingPart* StagingArea::PartContaining(const MemoryRun& run) const {
  const auto after = std::ranges::upper_bound(
      parts, run.address, {},
      [](const StagingPart& part) { return part.run.address; });
  return after != parts.begin() && std::prev(after)->Has(run)
             ? &*std::prev(after)
             : nullptr;
}

// MADV_DONTFORK, because a stand-in may fork during the pre-copy.
std::vector<AgentCall> StagingArea::SetupCalls() const {
  const MemoryRun whole = Whole();
  std::vector<AgentCall> calls = {
      {SYS_mmap,
       {whole.address, whole.size, PROT_NONE,
        MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_FIXED_NOREPLACE,
        ~std::uint64_t{0}},
       0},
      {SYS_munlock, {whole.address, whole.size}, 0},
      {SYS_mprotect, {whole.address, whole.size, PROT_READ | PROT_WRITE}, 0},
      {SYS_madvise, {whole.address, whole.size, MADV_DONTFORK}, 0}};
  for (const StagingPart& part : parts) {
    if (part.is_dense != 0) {
      calls.push_back(
          {SYS_madvise, {part.at, part.run.size, MADV_HUGEPAGE}, 0});
    }
  }
  return calls;
}

Status MoveStagedIntoPlace(CallRunner& runner, const StagingArea& staging,
                           const Staged& staged, const ProcessImage& image) {
  const MemoryRun whole = staging.Whole();
  if (std::ranges::any_of(image.areas, [&whole](const ImageArea& area) {
        return area.vma.start < whole.address + whole.size &&
               whole.address < area.vma.end;
      })) {
    return Fail(ErrorCode::kRetry,
                "a new mapping overlaps the pre-copy staging area");
  }
  CallBatch batch(runner);
  batch.Add("madvise", SYS_madvise, {whole.address, whole.size, MADV_DOFORK});
  for (const MemoryRun& area : staged.areas) {
    const StagingPart* part = staging.PartContaining(area);
    if (part == nullptr) {
      return Fail(ErrorCode::kProtocol, "no pre-copied pages for {:#x}",
                  area.address);
    }
    batch.Add("mremap", SYS_mremap,
              {part->StagedAddressOf(area.address), area.size, area.size,
               MREMAP_MAYMOVE | MREMAP_FIXED, area.address});
  }
  for (const MemoryRun& run : staged.stale) {
    batch.Add("madvise", SYS_madvise, {run.address, run.size, MADV_DONTNEED});
  }
  batch.Add("munmap", SYS_munmap, {whole.address, whole.size});
  return batch.Flush();
}

}  // namespace ssi
