// The limits of test/unit/balancer/simulation_test.cc, for large clusters.
#include <cmath>

#include <catch2/catch.hpp>

#include "simulation/figures.h"

using namespace ssi::simulation;
using namespace std::chrono_literals;

namespace {

void CheckGossip(std::size_t nodes) {
  auto small = MeasureGossip({10, 1, {0.01}}, 30s);
  auto large = MeasureGossip({nodes, 1, {0.01}}, 15s);
  auto size = static_cast<double>(nodes);
  CHECK(large.bytes == Approx(small.bytes).epsilon(0.1));
  CHECK(large.mean_age <= small.mean_age * std::log10(size));
  CHECK(large.deaths == 0);
  auto crashes = MeasureCrashes({nodes, 2, {0.01}}, 8);
  CHECK(crashes.worst < 12);
  CHECK(crashes.all < crashes.worst + 2 + std::log2(size));
}

void CheckWork(std::size_t nodes) {
  auto work = MeasureWork({nodes, 3, {0.01}}, {60, 15, 0.5});
  CHECK(work.makespan >= work.bound);
  CHECK(work.makespan <= 1.2 * work.bound);
  CHECK(work.moves <= 2);
}

}  // namespace

TEST_CASE("gossip scales to a thousand nodes", "[sample]") {
  CheckGossip(1000);
}
TEST_CASE("gossip scales to ten thousand nodes") {
  CheckGossip(10000);
}
TEST_CASE("a thousand nodes share their work") {
  CheckWork(1000);
}
TEST_CASE("ten thousand nodes share their work") {
  CheckWork(10000);
}
