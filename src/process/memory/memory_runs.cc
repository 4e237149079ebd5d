#include "process/memory/memory_runs.h"

#include <algorithm>
#include <iterator>
#include <numeric>

namespace ssi {

namespace {

void Append(const MemoryRun& run, std::vector<MemoryRun>& runs) {
  if (runs.empty() || runs.back().address + runs.back().size < run.address) {
    runs.push_back(run);
    return;
  }
  const std::uint64_t end =
      std::max(runs.back().address + runs.back().size, run.address + run.size);
  runs.back().size = end - runs.back().address;
}

}  // namespace

std::vector<MemoryRun> SubtractRuns(const std::vector<MemoryRun>& from,
                                    const std::vector<MemoryRun>& cut) {
  std::vector<MemoryRun> left;
  auto next_cut = cut.begin();
  for (const auto& run : from) {
    std::uint64_t at = run.address;
    const std::uint64_t end = run.address + run.size;
    while (next_cut != cut.end() && next_cut->address + next_cut->size <= at) {
      ++next_cut;
    }
    for (auto c = next_cut; c != cut.end() && c->address < end; ++c) {
      if (c->address > at) {
        left.push_back({at, c->address - at});
      }
      at = std::max(at, c->address + c->size);
    }
    if (at < end) {
      left.push_back({at, end - at});
    }
  }
  return left;
}

std::vector<MemoryRun> IntersectRuns(const std::vector<MemoryRun>& one,
                                     const std::vector<MemoryRun>& other) {
  std::vector<MemoryRun> common;
  for (auto a = one.begin(), b = other.begin();
       a != one.end() && b != other.end();) {
    const std::uint64_t a_end = a->address + a->size;
    const std::uint64_t b_end = b->address + b->size;
    const std::uint64_t start = std::max(a->address, b->address);
    if (const std::uint64_t end = std::min(a_end, b_end); start < end) {
      common.push_back({start, end - start});
    }
    if (a_end < b_end) {
      ++a;
    } else {
      ++b;
    }
  }
  return common;
}

std::vector<MemoryRun> UniteRuns(const std::vector<MemoryRun>& one,
                                 const std::vector<MemoryRun>& other) {
  std::vector<MemoryRun> sorted;
  std::ranges::merge(one, other, std::back_inserter(sorted), {},
                     &MemoryRun::address, &MemoryRun::address);
  std::vector<MemoryRun> together;
  for (const auto& run : sorted) {
    Append(run, together);
  }
  return together;
}

std::vector<MemoryRun> PopRuns(std::vector<MemoryRun>& runs, std::size_t& next,
                               std::uint64_t most) {
  std::vector<MemoryRun> some;
  while (most > 0 && next < runs.size()) {
    MemoryRun& run = runs[next];
    const std::uint64_t size = std::min(most, run.size);
    some.push_back({run.address, size});
    run = {run.address + size, run.size - size};
    most -= size;
    next += run.size == 0 ? 1 : 0;
  }
  return some;
}

std::uint64_t SizeOf(const std::vector<MemoryRun>& runs) {
  return std::accumulate(
      runs.begin(), runs.end(), std::uint64_t{0},
      [](std::uint64_t sum, const auto& run) { return sum + run.size; });
}

}  // namespace ssi
