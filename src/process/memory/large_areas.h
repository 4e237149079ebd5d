// Selects the large anonymous mappings that are worth transferring separately
// from the image. Used by pre-copy, the staging area, retained pages and
// checkpoint/memory.
#ifndef SSI_PROCESS_MEMORY_LARGE_AREAS_H_
#define SSI_PROCESS_MEMORY_LARGE_AREAS_H_

#include <vector>

#include "process/memory/memory.h"
#include "process/memory/vmas.h"

namespace ssi {

// Returns the private, anonymous, read-write mappings that span at least 1 MB
// together with adjacent ones. Excludes the stack, whose pages CRIU needs.
// Pure.
std::vector<Vma> LargeAreas(const std::vector<Vma>& areas);

std::vector<MemoryRun> RunsOf(const std::vector<Vma>& areas);

// Whether to fill an anonymous mapping with `populated` bytes through huge
// pages, which was measured at 11 GB/s, against 2.6 GB/s for small pages.
inline bool IsWorthHugePages(const Vma& area, std::uint64_t populated) {
  constexpr std::uint64_t kMinBytes = std::uint64_t{4} << 20;
  return populated >= kMinBytes && populated * 10 >= area.size() * 9 &&
         !area.Has(kVmaNoHuge);
}

}  // namespace ssi

#endif  // SSI_PROCESS_MEMORY_LARGE_AREAS_H_
