// Tests the pure decisions about memory when a job is saved and restored.
#include "checkpoint/memory/refill_plan.h"

#include <catch2/catch.hpp>

#include "checkpoint/memory/snapshot_room.h"

namespace ssi::checkpoint {
namespace {

using enum RefillPart::Route;
using Parts = std::vector<RefillPart>;

constexpr std::uint64_t kMega = 1 << 20;
constexpr std::uint64_t kPage = 4096;
constexpr std::uint32_t kMegaPages = 256;

// A process with a full heap of this size at 16 MB.
SavedMemory WithHeap(std::uint64_t size, const PageRuns& pages) {
  SavedMemory process;
  process.areas = process.contents = {{16 * kMega, size}};
  process.pages = &pages;
  return process;
}

TEST_CASE("only small mappings and rseq pages pass through the image") {
  const PageRuns pages = {{0, 0, kMegaPages + 3}};
  SavedMemory process = WithHeap(kMega, pages);
  process.areas.push_back({17 * kMega, 8 * kMega});
  process.contents = {{kMega, kPage}, {16 * kMega, kMega + 2 * kPage}};
  process.needed_early = {{17 * kMega - kPage, kPage}};
  const RefillPlan plan = PlanRefill({process}).front();
  CHECK(plan.splits.empty());
  CHECK(plan.parts == Parts{{kImage, kMega, kPage, 0},
                            {kInstalled, 16 * kMega, kMega - kPage, kPage},
                            {kImage, 17 * kMega - kPage, kPage, kMega},
                            {kImage, 17 * kMega, 2 * kPage, kMega + kPage}});
}

TEST_CASE("heaps that have grown since a fork are split alike") {
  const PageRuns parents = {{0, 0, 3 * kMegaPages}};
  const PageRuns grown = {{0, 0, kMegaPages},
                          {kMegaPages, 5000, 3 * kMegaPages}};
  const PageRuns other = {{0, 9000, 3 * kMegaPages}};
  std::vector processes = {
      WithHeap(3 * kMega, parents), WithHeap(2 * kMega, parents),
      WithHeap(4 * kMega, grown), WithHeap(3 * kMega, other)};
  processes[1].parent = processes[2].parent = processes[3].parent = 0;
  const auto plans = PlanRefill(processes);
  CHECK(plans[0].splits == std::vector{18 * kMega});
  CHECK(plans[1].splits.empty());
  CHECK(plans[1].parts == Parts{{kServed, 16 * kMega, 2 * kMega, 0}});
  CHECK(plans[2].splits == std::vector{18 * kMega, 19 * kMega});
  CHECK(plans[2].parts == Parts{{kServed, 16 * kMega, 2 * kMega, 0},
                                {kServed, 18 * kMega, kMega, 2 * kMega},
                                {kInstalled, 19 * kMega, kMega, 3 * kMega}});
  CHECK(plans[3].splits.empty());
  CHECK(plans[3].parts == Parts{{kInstalled, 16 * kMega, 3 * kMega, 0}});
}

TEST_CASE("a snapshot needs room for a copy of all that may change") {
  CHECK(FitsSnapshot(400, 4, {.used = 400, .free = 600}));
  CHECK_FALSE(FitsSnapshot(800, 1, {.used = 800, .free = 200}));
  CHECK(FitsSnapshot(30, 4, {.used = 800, .free = 200}));
  CHECK_FALSE(FitsSnapshot(60, 4, {.used = 800, .free = 200}));
  CHECK(FitsSnapshot(60, 1, {.used = 800, .free = 200}));
}

}  // namespace
}  // namespace ssi::checkpoint
