#include "process/memory/memory_runs.h"

#include <utility>

#include <catch2/catch.hpp>

namespace ssi {
namespace {

// Address and size of each.
using Numbers = std::vector<std::pair<std::uint64_t, std::uint64_t>>;
Numbers InNumbers(const std::vector<MemoryRun>& runs) {
  Numbers numbers;
  for (const auto& run : runs) {
    numbers.emplace_back(run.address, run.size);
  }
  return numbers;
}

const std::vector<MemoryRun> kOne = {{10, 20}, {40, 10}, {100, 5}};
const std::vector<MemoryRun> kOther = {{0, 12}, {20, 5}, {28, 15}, {90, 50}};

TEST_CASE("difference of page sets") {
  CHECK(InNumbers(SubtractRuns(kOne, kOther)) ==
        Numbers{{12, 8}, {25, 3}, {43, 7}});
  CHECK(InNumbers(SubtractRuns(kOne, {})) == InNumbers(kOne));
  CHECK(SubtractRuns({}, kOne).empty());
  CHECK(SubtractRuns(kOne, {{0, 1000}}).empty());
}

TEST_CASE("intersection of page sets") {
  const Numbers common = {{10, 2}, {20, 5}, {28, 2}, {40, 3}, {100, 5}};
  CHECK(InNumbers(IntersectRuns(kOne, kOther)) == common);
  CHECK(InNumbers(IntersectRuns(kOther, kOne)) == common);
  CHECK(IntersectRuns(kOne, {{30, 10}}).empty());
}

TEST_CASE("union of page sets merges adjacent runs") {
  CHECK(InNumbers(UniteRuns(kOne, kOther)) == Numbers{{0, 50}, {90, 50}});
  CHECK(InNumbers(UniteRuns({{10, 5}, {15, 5}}, {})) == Numbers{{10, 10}});
  CHECK(SizeOf(kOne) == 35);
}

}  // namespace
}  // namespace ssi
