#include "balancer/departures.h"

#include <cmath>

#include <catch2/catch.hpp>

#include "balancer/arrivals.h"

using namespace ssi::balancer;
using namespace std::chrono_literals;

TEST_CASE("a recent migration counts until the load reports include it") {
  Choice choice;
  choice.from = "n1";
  choice.to = "n2";
  ProcessView process;
  process.work = 1;
  process.memory = 100;
  Departures departures;
  departures.Add(choice, process, 10s);
  auto views_at = [&departures](ssi::Nanos now, ssi::Nanos age = 0s) {
    std::vector<NodeView> views(3);
    views[0].name = "n1";
    views[0].runnable = 3;
    views[1].name = "n2";
    views[1].age = age;
    views[1].memory_free = 150;
    views[2].name = "n3";
    departures.Count(views, now);
    return views;
  };
  auto at_once = views_at(10s);
  CHECK(at_once[0].runnable == Approx(2));
  CHECK(at_once[1].runnable == Approx(Arrivals::kInTransitFactor));
  CHECK(at_once[1].memory_free == 50);
  CHECK(at_once[2].runnable == 0);
  // The average here has it soon; the load of n2 may be from before.
  auto soon = views_at(10'700ms, 1s);
  CHECK(soon[0].runnable == Approx(3 - std::exp(-1)));
  CHECK(soon[1].runnable == Approx(Arrivals::kInTransitFactor));
  auto later = views_at(13s);
  CHECK(later[0].runnable > 2.98);
  CHECK(later[1].runnable < 0.02);
  CHECK(views_at(21s, 15s)[1].runnable == 0);
}

TEST_CASE("a migrated process stops counting as soon as it exits") {
  ProcessView process;
  process.work = 1;
  Departures departures;
  auto load_at = [&departures](ssi::Nanos now, double measured,
                               ssi::Nanos age) {
    std::vector<NodeView> views(1);
    views[0].name = "n2";
    views[0].runnable = measured;
    views[0].age = age;
    departures.Count(views, now);
    return views[0].runnable;
  };
  departures.Add({7, "n1", "n2", ""}, process, 10s);
  departures.End(7, "n2", 1, 11s);
  // A load from before it came, and one with it.
  CHECK(load_at(11s, 0, 2s) == Approx(0).margin(1e-9));
  CHECK(load_at(11s, 1 - std::exp(-1 / 0.7), 0s) == Approx(0).margin(1e-9));
  // Of what has never come nothing is left either.
  departures.Add({8, "n1", "n2", ""}, process, 11s);
  departures.Cancel(8);
  CHECK(load_at(11s, 0, 2s) == Approx(0).margin(1e-9));
}
