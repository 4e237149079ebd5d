// What a small cluster sees when something happens to one of its nodes.
#include "balancer/membership.h"

#include <catch2/catch.hpp>

#include "simulation/world.h"

using namespace ssi::balancer;
using namespace std::chrono_literals;
using ssi::Nanos;
using ssi::simulation::World;

namespace {

// The states in the history of the first node that runs.
std::vector<std::pair<State, Reason>> StatesOf(const World& world,
                                               World::Index one) {
  std::vector<std::pair<State, Reason>> states;
  World::Index witness = 0;
  while (!world.Runs(witness)) {
    ++witness;
  }
  for (const auto& event : world.membership(witness).history().events()) {
    if (event.node == World::IdOf(one)) {
      states.emplace_back(event.state, event.reason);
    }
  }
  return states;
}

using States = std::vector<std::pair<State, Reason>>;

}  // namespace

TEST_CASE("nodes join through any member") {
  World world(5, 1, {});
  world.Start(0, 0);
  for (World::Index one = 1; one < world.size(); ++one) {
    world.Run(world.now() + 10ms);
    world.Start(one, one - 1);
  }
  world.Run(world.now() + 1s);
  for (World::Index one = 0; one < world.size(); ++one) {
    CHECK(world.CountViews(one, State::kUp) == 4);
    CHECK(StatesOf(world, one) == States{{State::kComingUp, Reason::kStarted},
                                         {State::kUp, Reason::kReady}});
  }
  CHECK(world.Agree());
}

TEST_CASE("a crash is seen by all, as one event") {
  auto nodes = GENERATE(2U, 3U, 5U, 20U);
  World world(nodes, nodes, {});
  world.Settle();
  world.Run(world.now() + 5s);
  world.Crash(1);
  world.Run(world.now() + 12s);
  CHECK(world.CountViews(1, State::kDown) == nodes - 1);
  CHECK(StatesOf(world, 1) == States{{State::kDown, Reason::kNoAnswer}});
  CHECK(world.Agree());
  CHECK(world.counts().deaths == 0);
}

TEST_CASE("a daemon stopped for 2 s is not declared down") {
  for (std::uint64_t seed = 0; seed < 50; ++seed) {
    World world(2 + seed % 6, seed, {});
    world.Settle();
    world.Run(world.now() + 2s + Nanos(20ms) * seed);
    world.Pause(1, false);
    world.Run(world.now() + 2s);
    world.Continue(1);
    world.Run(world.now() + 10s);
    INFO("seed " << seed);
    CHECK(StatesOf(world, 1).empty());
    CHECK(world.Agree());
  }
}

TEST_CASE("a daemon stopped for 10 s is down, then up") {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    World world(3 + seed % 4, seed, {});
    world.Settle();
    world.Run(world.now() + 2s);
    world.Pause(1, false);
    world.Run(world.now() + 10s);
    CHECK(world.CountViews(1, State::kDown) == world.size() - 1);
    world.Continue(1);
    world.Run(world.now() + 5s);
    INFO("seed " << seed);
    CHECK(StatesOf(world, 1) == States{{State::kDown, Reason::kNoAnswer},
                                       {State::kUp, Reason::kReturned}});
    CHECK(world.CountViews(1, State::kUp) == world.size() - 1);
    CHECK(world.Agree());
  }
}

TEST_CASE("a machine that slept takes nobody for dead") {
  World world(4, 3, {});
  world.Settle();
  world.Run(world.now() + 3s);
  world.Pause(2, true);
  world.Run(world.now() + 8h);
  std::size_t changes = 0;
  world.on_change = [&](World::Index seer, const Member& changed) {
    changes += seer == 2 && changed.node != World::IdOf(2) ? 1U : 0U;
  };
  world.Continue(2);
  world.Run(world.now() + 30s);
  CHECK(changes == 0);
  CHECK(world.CountViews(2, State::kUp) == 3);
  CHECK(world.Agree());
}

TEST_CASE("a node that leaves is down at once, and not for its silence") {
  World world(6, 4, {});
  world.Settle();
  world.Run(world.now() + 3s);
  world.Leave(3);
  world.Run(world.now() + 100ms);
  CHECK(world.CountViews(3, State::kDown) == 5);
  CHECK(StatesOf(world, 3) == States{{State::kDown, Reason::kLeft}});
}

TEST_CASE("a node that starts again is another incarnation") {
  World world(4, 5, {});
  world.Settle();
  world.Run(world.now() + 3s);
  auto first = world.membership(0).Find(World::IdOf(1))->incarnation;
  world.Crash(1);
  world.Run(world.now() + 100ms);
  world.Start(1, 2);
  world.Run(world.now() + 20s);
  CHECK(world.membership(0).Find(World::IdOf(1))->incarnation > first);
  CHECK(StatesOf(world, 1) == States{{State::kComingUp, Reason::kStarted},
                                     {State::kUp, Reason::kReady}});
  CHECK(world.CountViews(1, State::kUp) == 3);
  CHECK(world.Agree());
}

TEST_CASE("both sides of a partition merge with one history") {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    World world(5, seed, {});
    world.Settle();
    world.Run(world.now() + 3s);
    world.SetSide(3, 1);
    world.SetSide(4, 1);
    world.Run(world.now() + 20s);
    CHECK(world.CountViews(0, State::kDown) == 2);
    CHECK(world.CountViews(3, State::kDown) == 3);
    CHECK(world.CountViews(3, State::kUp) == 1);
    std::size_t downs = 0;
    world.on_change = [&](World::Index, const Member& changed) {
      downs += changed.state == State::kDown ? 1U : 0U;
    };
    world.SetSide(3, 0);
    world.SetSide(4, 0);
    world.Run(world.now() + 20s);
    INFO("seed " << seed);
    CHECK(downs == 0);
    for (World::Index one = 0; one < world.size(); ++one) {
      CHECK(world.CountViews(one, State::kUp) == 4);
      CHECK(StatesOf(world, one) == States{{State::kDown, Reason::kNoAnswer},
                                           {State::kUp, Reason::kReturned}});
    }
    CHECK(world.Agree());
  }
}
