#include "migration/memory/retained_pages.h"

#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/syscall.h>

#include <algorithm>

#include "base/files.h"
#include "process/memory/large_areas.h"
#include "process/memory/memory_runs.h"
#include "process/tracing/agent_site.h"

namespace ssi {

namespace {

// Below the range for staging areas, since both can exist at once.
constexpr std::uint64_t kFrom = 0x1800'0000'0000;
constexpr std::size_t kMaxRetainedAreas = 256;

// Keeps each mapping's offset within a page table, so that mremap moves whole
// tables.
StagingArea LayOutRetained(const std::vector<Vma>& vmas,
                           const std::vector<Vma>& areas) {
  std::uint64_t room = 0;
  for (const Vma& area : areas) {
    room += area.size() + StagingArea::kTable;
  }
  const auto free = FindFree(vmas, room, kFrom, StagingArea::kFrom);
  StagingArea left;
  std::uint64_t at = free.value_or(0);
  for (const Vma& area : free ? areas : std::vector<Vma>()) {
    at += (area.start - at) % StagingArea::kTable;
    left.parts.push_back({{area.start, area.size()}, at});
    at += area.size();
  }
  return left;
}

}  // namespace

StagingArea RetainPages(CallRunner& runner, const std::vector<Vma>& vmas,
                        const std::vector<MemoryRun>& needed) {
  std::vector<Vma> areas = LargeAreas(vmas);
  std::erase_if(areas, [&needed](const Vma& area) {
    return (area.flags & (kVmaLocked | kVmaSealed | kVmaGrowsDown |
                          kVmaDroppable | kVmaHugeTlb)) != 0 ||
           !IntersectRuns(needed, {{area.start, area.size()}}).empty();
  });
  while (areas.size() > kMaxRetainedAreas) {
    areas.erase(std::ranges::min_element(areas, {}, &Vma::size));
  }
  StagingArea left = LayOutRetained(vmas, areas);
  CallBatch batch(runner);
  for (const auto& [run, at, is_dense] : left.parts) {
    batch.Add(
        "mremap", SYS_mremap,
        {run.address, run.size, run.size, MREMAP_MAYMOVE | MREMAP_FIXED, at});
    for (const std::uint64_t advice :
         {std::uint64_t{MADV_DONTFORK}, std::uint64_t{MADV_DONTDUMP},
          std::uint64_t{MADV_FREE}}) {
      batch.Add("madvise", SYS_madvise, {at, run.size, advice});
    }
  }
  if (batch.Flush()) {
    return left;
  }
  CallBatch undo(runner);
  undo.Add("munmap", SYS_munmap, {left.Whole().address, left.Whole().size});
  (void)undo.Flush();
  return {};
}

bool HasRetainedPages(HostPid pid) {
  return std::ranges::any_of(
      ReadVmaRanges(pid).value_or(std::vector<Vma>()),
      [](const Vma& vma) { return vma.start - kFrom < StagingArea::kTable; });
}

bool HasUnlimitedAddressSpace(HostPid pid) {
  auto is_unlimited = [pid](auto resource) {
    rlimit limit{};
    return ::prlimit(Raw(pid), resource, nullptr, &limit) == 0 &&
           limit.rlim_cur == RLIM_INFINITY;
  };
  return is_unlimited(RLIMIT_AS) && is_unlimited(RLIMIT_DATA) &&
         ReadFile("/proc/sys/vm/overcommit_memory").value_or("") != "2\n";
}

}  // namespace ssi
