// Random schedules of everything that can happen to a small cluster.
#include <map>
#include <random>

#include <catch2/catch.hpp>

#include "simulation/world.h"

using namespace ssi::balancer;
using namespace std::chrono_literals;
using ssi::Nanos;
using ssi::simulation::World;

namespace {

// A cluster to which things happen, and what must hold whatever they are:
//  - what a node knows of another never goes back to an earlier version;
//  - when nothing happens any more, all that run take each other for up and the
//    others for down, and have the same history.
class Schedule {
 public:
  explicit Schedule(std::uint64_t seed)
      : random_(seed), world_(3 + seed % 6, seed, {0.1, 0.05, 100us, 50ms}) {
    world_.on_change = [this](World::Index seer, const Member& changed) {
      auto& last = versions_[{seer, changed.node}];
      forward_ = forward_ && changed.version() >= last;
      last = changed.version();
    };
    world_.Settle();
  }

  void Run() {
    for (int step = 0; step < 25; ++step) {
      Happen();
      world_.Run(world_.now() + 1ms * Below(4000));
    }
    for (World::Index one = 0; one < world_.size(); ++one) {
      world_.SetSide(one, 0);
      world_.Continue(one);
    }
    world_.set_network({});
    world_.Run(world_.now() + 60s);
  }

  void Check() const {
    CHECK(forward_);
    CHECK(world_.Agree());
    for (World::Index one = 0; one < world_.size(); ++one) {
      auto state = world_.Runs(one) ? State::kUp : State::kDown;
      auto others = Running() - (world_.Runs(one) ? 1 : 0);
      CHECK(world_.CountViews(one, state) == others);
    }
  }

 private:
  std::uint64_t Below(std::uint64_t end) { return random_() % end; }

  [[nodiscard]] std::size_t Running() const {
    std::size_t count = 0;
    for (World::Index one = 0; one < world_.size(); ++one) {
      count += world_.Runs(one) ? 1U : 0U;
    }
    return count;
  }

  void Happen() {
    World::Index one = Below(world_.size());
    World::Index other = Below(world_.size());
    switch (Below(6)) {
      case 0:
        if (world_.Runs(one) && Running() > 2) {
          Below(2) == 0 ? world_.Crash(one) : world_.Leave(one);
        }
        break;
      case 1:
        if (!world_.Runs(one) && world_.Runs(other)) {
          // It joins through one that can be reached.
          world_.Continue(other);
          world_.SetSide(one, 0);
          world_.SetSide(other, 0);
          std::erase_if(versions_, [&](const auto& known) {
            return known.first.first == one;  // it has forgotten all
          });
          world_.Start(one, other);
        }
        break;
      case 2:
        world_.SetSide(one, static_cast<int>(Below(2)));
        break;
      case 3:
        world_.Pause(one, Below(2) == 0);
        break;
      default:
        world_.Continue(one);
    }
  }

  std::mt19937_64 random_;
  World world_;
  std::map<std::pair<World::Index, NodeId>, Version> versions_;
  bool forward_ = true;
};

}  // namespace

TEST_CASE("all running nodes converge under any schedule") {
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    INFO("seed " << seed);
    Schedule schedule(seed);
    schedule.Run();
    schedule.Check();
  }
}

TEST_CASE("loss, delay and 2 s stops get no node declared down") {
  for (std::uint64_t seed = 0; seed < 40; ++seed) {
    INFO("seed " << seed);
    World world(4 + seed, seed, {0.1, 0.05, 100us, 100ms});
    world.Settle();
    std::mt19937_64 random(seed);
    for (int pause = 0; pause < 5; ++pause) {
      World::Index one = random() % world.size();
      world.Pause(one, false);
      world.Run(world.now() + 2s);
      world.Continue(one);
      world.Run(world.now() + 3s);
    }
    world.Run(world.now() + 10s);
    CHECK(world.counts().deaths == 0);
    CHECK(world.membership(0).history().events().empty());
  }
}
