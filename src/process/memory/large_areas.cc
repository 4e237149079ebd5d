#include "process/memory/large_areas.h"

#include <sys/mman.h>

#include <algorithm>

#include "process/memory/memory_runs.h"

namespace ssi {

namespace {

constexpr std::uint64_t kLargeArea = std::uint64_t{1} << 20;

bool IsPlain(const Vma& area) {
  return area.kind == Vma::Kind::kAnonymous && area.inode == 0 &&
         area.prot == (PROT_READ | PROT_WRITE) &&
         !area.name.starts_with("[stack");
}

}  // namespace

std::vector<Vma> LargeAreas(const std::vector<Vma>& areas) {
  std::vector<Vma> large;
  for (auto at = areas.begin(); at != areas.end();) {
    if (!IsPlain(*at)) {
      ++at;
      continue;
    }
    // A mapping that grows while it is tracked becomes several adjacent VMAs.
    auto end = std::next(at);
    while (end != areas.end() && IsPlain(*end) &&
           end->start == std::prev(end)->end) {
      ++end;
    }
    if (std::prev(end)->end - at->start >= kLargeArea) {
      large.insert(large.end(), at, end);
    }
    at = end;
  }
  return large;
}

std::vector<MemoryRun> RunsOf(const std::vector<Vma>& areas) {
  std::vector<MemoryRun> runs;
  runs.reserve(areas.size());
  for (const auto& area : areas) {
    runs.push_back({area.start, area.size()});
  }
  return UniteRuns(runs, {});
}

}  // namespace ssi
