// Small runs of bench/simulate: the limits that bench/README.md tells of.
#include <cmath>

#include <catch2/catch.hpp>

#include "balancer/membership_timeouts.h"
#include "simulation/figures.h"
#include "simulation/lower_bound.h"

using namespace ssi::simulation;
using namespace std::chrono_literals;

TEST_CASE("the lower bound of known schedules") {
  // All work on all CPUs; the longest on the fastest; the two longest on the
  // two fastest; what comes late.
  CHECK(LowerBound({1, 1}, {{0, 3}, {0, 3}, {0, 3}}) == Approx(4.5));
  CHECK(LowerBound({1, 3}, {{0, 30}, {0, 2}}) == Approx(10));
  CHECK(LowerBound({1, 2, 1}, {{0, 12}, {0, 12}, {0, 1}}) == Approx(8));
  CHECK(LowerBound({1, 2}, {{0, 1}, {7, 6}}) == Approx(10));
}

TEST_CASE("gossip traffic per node does not grow with the cluster") {
  auto small = MeasureGossip({10, 1, {0.01}}, 30s);
  auto large = MeasureGossip({100, 1, {0.01}}, 30s);
  CHECK(large.bytes == Approx(small.bytes).epsilon(0.1));
  CHECK(large.mean_age <= small.mean_age * std::log(100) / std::log(10));
  CHECK(small.deaths + large.deaths == 0);
}

TEST_CASE("a crash is known soon") {
  auto nodes = GENERATE(10U, 100U);
  auto crashes = MeasureCrashes({nodes, 2, {0.01}}, 8);
  INFO(nodes << " nodes");
  CHECK(crashes.first < 8);
  CHECK(crashes.worst < 12);
  CHECK(crashes.all < crashes.worst + 2 + std::log2(nodes));
}

TEST_CASE("balanced work comes close to what is possible", "[long]") {
  auto nodes = GENERATE(10U, 30U);
  auto work = MeasureWork({nodes, 3, {0.01}}, {60, 15, 0.5});
  INFO(nodes << " nodes");
  CHECK(work.makespan >= work.bound);
  CHECK(work.makespan <= 1.2 * work.bound);
  CHECK(work.moves <= 2);
}
