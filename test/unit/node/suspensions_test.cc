#include "node/membership/suspensions.h"

#include <catch2/catch.hpp>

#include "support/fake_clock.h"

namespace ssi {
namespace {

using namespace std::chrono_literals;

// A home whose node "w" has just announced its suspension.
struct WaitingHome {
  WaitingHome() {
    info.set_batch_job("7");
    Announce(true);
  }
  void Announce(bool suspended) {
    wire::Suspension suspension;
    suspension.set_node("w");
    suspension.set_suspended(suspended);
    suspensions.OnAnnouncement(suspension);
  }
  bool IsSuspendedAfter(Nanos time) {
    for (const Nanos end = clock.now + time; clock.now < end;) {
      clock.now += 10s;
      suspensions.Tick();
    }
    wire::NodesResponse nodes;
    suspensions.Mark(nodes);
    return nodes.nodes_size() == 1 && nodes.nodes(0).suspended();
  }
  Suspensions::Hooks MakeHooks() {
    return {[this](const auto&) { return &info; },
            [this](const auto&) { return heard; }, [this] { return jobs; },
            [this](const std::string& job, const wire::Suspension& suspension) {
              told += job + (suspension.suspended() ? "+" : "-");
            },
            [this](const auto&, const auto& then) {
              ++queries;
              if (slurm_says) {
                then(*slurm_says);
              }
            }};
  }

  Loop loop;
  test::FakeClock clock;
  wire::NodeInfo info;
  Nanos heard = clock.now + 2s;
  std::vector<std::string> jobs{"a"};
  std::string told;
  std::optional<bool> slurm_says;
  int queries = 0;
  Suspensions suspensions{loop, clock, MakeHooks()};
};

TEST_CASE("a suspension holds until the node is heard, and jobs learn both") {
  WaitingHome home;
  CHECK(home.told == "a+");
  home.jobs.emplace_back("b");
  CHECK(home.IsSuspendedAfter(1h));
  home.heard = home.clock.now;
  CHECK_FALSE(home.IsSuspendedAfter(10s));
  CHECK(home.told == "a+b+a-b-");
}

TEST_CASE("only a report that was asked later overrides an announcement") {
  WaitingHome home;
  const bool announced = GENERATE(true, false);
  home.Announce(announced);
  home.suspensions.OnBatchSystemReport("w", !announced, home.clock.now - 1s);
  CHECK(home.IsSuspendedAfter(5min) == announced);
  home.suspensions.OnBatchSystemReport("w", !announced, home.clock.now - 1s);
  CHECK(home.IsSuspendedAfter(5min) != announced);
  CHECK(home.queries == 0);
}

TEST_CASE("a suspension outside a pool is confirmed each minute, or expires") {
  WaitingHome home;
  home.slurm_says = true;
  CHECK(home.IsSuspendedAfter(30h));
  CHECK(home.queries == 30 * 60);
  SECTION("the job is over") {
    home.slurm_says = false;
    CHECK_FALSE(home.IsSuspendedAfter(1min));
  }
  SECTION("no answer") {
    home.slurm_says.reset();
    CHECK(home.IsSuspendedAfter(23h));
    CHECK_FALSE(home.IsSuspendedAfter(1h));
  }
}

}  // namespace
}  // namespace ssi
