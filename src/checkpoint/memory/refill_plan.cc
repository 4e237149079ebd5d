#include "checkpoint/memory/refill_plan.h"

#include <algorithm>
#include <set>
#include <span>

#include "process/kernel.h"
#include "process/memory/memory_runs.h"

namespace ssi::checkpoint {

namespace {

using Ranges = std::vector<MemoryRun>;

std::uint64_t EndOfRun(const MemoryRun& run) {
  return run.address + run.size;
}

// Returns those of the sorted `ranges` that overlap `range`.
std::span<const MemoryRun> Overlapping(const Ranges& ranges, MemoryRun range) {
  return {std::ranges::upper_bound(ranges, range.address, {}, EndOfRun),
          std::ranges::lower_bound(ranges, EndOfRun(range), {},
                                   &MemoryRun::address)};
}

MemoryRun CommonPart(MemoryRun one, MemoryRun other) {
  const std::uint64_t start = std::max(one.address, other.address);
  return {start, std::min(EndOfRun(one), EndOfRun(other)) - start};
}

// Positions the stored pages by their addresses instead of their offsets.
PageRuns PagesByAddress(const SavedMemory& process) {
  PageRuns placed;
  std::uint64_t offset = 0;
  for (const MemoryRun& run : process.contents) {
    const std::uint64_t end = offset + run.size / kPageSize;
    for (PageRun part : ClipPageRuns(*process.pages, offset, end)) {
      part.at += run.address / kPageSize - offset;
      placed.push_back(part);
    }
    offset = end;
  }
  return placed;
}

// Returns the overlaps of mappings in which both have many equal pages.
Ranges FindSharedRanges(const SavedMemory& child, const SavedMemory& parent) {
  const PageRuns ours = PagesByAddress(child);
  const PageRuns theirs = PagesByAddress(parent);
  Ranges shared;
  for (const MemoryRun& area : child.areas) {
    for (const MemoryRun& other : Overlapping(parent.areas, area)) {
      const MemoryRun range = CommonPart(area, other);
      const PageRuns within = ClipPageRuns(ours, range.address / kPageSize,
                                           EndOfRun(range) / kPageSize);
      if (CountEqualPages(within, theirs) * kPageSize >= kMinRefillBytes) {
        shared.push_back(range);
      }
    }
  }
  return shared;
}

// A parent's mapping is split for each child, and so the siblings' are too.
std::vector<std::uint64_t> FindSplits(const SavedMemory& process,
                                      const Ranges& shared,
                                      const std::set<std::uint64_t>& bounds) {
  std::vector<std::uint64_t> splits;
  for (const MemoryRun& area : process.areas) {
    for (const MemoryRun& range : Overlapping(shared, area)) {
      std::copy_if(bounds.lower_bound(range.address),
                   bounds.upper_bound(EndOfRun(range)),
                   std::back_inserter(splits), [&area](std::uint64_t at) {
                     return area.address < at && at < EndOfRun(area);
                   });
    }
  }
  return splits;
}

Ranges FindLargeAreas(const SavedMemory& process) {
  Ranges large = process.areas;
  std::erase_if(large, [&process](const MemoryRun& area) {
    std::uint64_t populated = 0;
    for (const MemoryRun& run : Overlapping(process.contents, area)) {
      populated += CommonPart(run, area).size;
    }
    return populated < kMinRefillBytes;
  });
  return large;
}

RefillPlan PlanProcess(const SavedMemory& process, const Ranges& shared,
                       const std::set<std::uint64_t>& bounds) {
  using enum RefillPart::Route;
  RefillPlan plan{FindSplits(process, shared, bounds), {}};
  const Ranges large = FindLargeAreas(process);
  std::set<std::uint64_t> cuts(plan.splits.begin(), plan.splits.end());
  cuts.insert(UINT64_MAX);
  for (const Ranges* ranges : {&large, &process.needed_early}) {
    for (const MemoryRun& range : *ranges) {
      cuts.insert({range.address, EndOfRun(range)});
    }
  }
  const auto route_of = [&](MemoryRun part) {
    if (Overlapping(large, part).empty() ||
        !Overlapping(process.needed_early, part).empty()) {
      return kImage;
    }
    return Overlapping(shared, part).empty() ? kInstalled : kServed;
  };
  std::uint64_t source = 0;
  for (const MemoryRun& run : process.contents) {
    for (std::uint64_t at = run.address; at < EndOfRun(run);) {
      const std::uint64_t size =
          std::min(*cuts.upper_bound(at), EndOfRun(run)) - at;
      plan.parts.push_back({route_of({at, size}), at, size, source});
      at += size;
      source += size;
    }
  }
  return plan;
}

}  // namespace

std::vector<RefillPlan> PlanRefill(const std::vector<SavedMemory>& processes) {
  std::vector<Ranges> shared(processes.size());
  std::set<std::uint64_t> bounds;
  for (std::size_t child = 0; child < processes.size(); ++child) {
    const auto parent = processes[child].parent;
    if (!parent) {
      continue;
    }
    for (const MemoryRun& range :
         FindSharedRanges(processes[child], processes[*parent])) {
      bounds.insert({range.address, EndOfRun(range)});
      shared[child] = UniteRuns(shared[child], {range});
      shared[*parent] = UniteRuns(shared[*parent], {range});
    }
  }
  std::vector<RefillPlan> plans;
  plans.reserve(processes.size());
  for (std::size_t i = 0; i < processes.size(); ++i) {
    plans.push_back(PlanProcess(processes[i], shared[i], bounds));
  }
  return plans;
}

}  // namespace ssi::checkpoint
