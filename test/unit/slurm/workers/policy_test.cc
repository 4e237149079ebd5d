// Tests each rule of the worker policy at a simulated site.
#include "unit/slurm/workers/site.h"

namespace ssi::workers {
namespace {

using Catch::Contains;

TEST_CASE("one worker shows the size, and demand counts in whole slots") {
  Site site(8);
  site.shortest_wait = 100;
  site.Run(100);
  CHECK(site.submissions == 0);
  CHECK(site.queried_at == 0);
  site.tasks() =
      GENERATE(Need{.count = 3, .cpus = 17}, Need{.count = 5, .memory = 30});
  site.Run(50);
  CHECK(site.submissions == 1);
  CHECK(site.pool.plan().reason == "waiting for job 1 to start: Priority");
  site.Run(1000);
  CHECK(site.submissions == 3);
}

TEST_CASE("work that cannot use the workers stops costing hours") {
  Site site(8);
  SECTION("too large") {
    site.tasks() = {.count = 9, .cpus = 33};
    site.Run(9000);
    CHECK(site.submissions == 1);
    CHECK_THAT(site.pool.plan().reason, Contains("33 CPUs fits no worker"));
  }
  SECTION("refused") {
    site.tasks().count = 1;
    for (int id = 1; id < 100; ++id) {
      site.tasks().refused.insert(std::to_string(id));
    }
    site.Run(9000);
    CHECK(site.submissions == 3);
    CHECK(site.most_jobs == 1);
    CHECK_THAT(site.pool.plan().reason, Contains("could not use"));
  }
  CHECK(site.LiveJobs() == 0);
}

TEST_CASE("surplus jobs are given back after the idle time, newest first") {
  Site site(8);
  site.tasks().count = 1;
  site.Run(10);
  site.shortest_wait = 9000;
  site.tasks().count = 96;
  site.Run(10);
  site.tasks().count = 64;
  site.Run(290);
  CHECK(site.LiveJobs() == 3);
  site.Run(20);
  CHECK(site.LiveJobs() == 2);
  CHECK(site.IsOver(*site.Find("3")));
  site.tasks().count = 0;
  site.Run(310);
  CHECK(site.LiveJobs() == 0);
}

TEST_CASE("a successor comes at the lead time, and only once") {
  Site site(4);
  site.lifetime = 3600;
  site.tasks().count = 20;
  site.Run(2990);
  CHECK(site.submissions == 1);
  SECTION("the work moves") {
    site.Run(30);
    CHECK(site.LiveJobs() == 1);
    CHECK(site.jobs.at(1).tasks == 20);
  }
  SECTION("the work turns out not to move") {
    site.tasks_can_move = false;
    site.Run(600);
    CHECK(site.submissions == 2);
    CHECK(site.LiveJobs() == 1);
  }
  SECTION("the work has no checkpoints") {
    site.tasks().kind = Need::Kind::kPinnedTask;
    site.Run(600);
    CHECK(site.submissions == 1);
  }
}

TEST_CASE("one short allocation follows another within seconds") {
  Site site(1);
  site.lifetime = GENERATE(40, 70, 100, 250);
  site.tasks().count = 1;
  site.Run(20 * std::max(60.0, site.lifetime + 5));
  CHECK(site.submissions >= 20);
  CHECK(site.most_jobs == 1);
  CHECK(site.shortest_query_gap >= 60);
}

TEST_CASE("three workers that never join pause the pool, unless preempted") {
  Site site(8);
  site.workers_join = false;
  site.tasks().count = 100;
  SECTION("they exit or hang") {
    site.lifetime = GENERATE(5, 9000);
    site.Run(4000);
    CHECK(site.submissions == 3);
    CHECK(site.LiveJobs() == 0);
    CHECK_THAT(site.pool.plan().reason,
               Contains("paused") && Contains("no route to home"));
  }
  SECTION("they are preempted") {
    site.lifetime = 5;
    site.preemption_rate = 1;
    site.Run(1000);
    CHECK(site.submissions > 10);
  }
}

TEST_CASE("refusals double a delay up to an hour, and never pause") {
  Pool pool(Site::NewRecord(1), Site::kEpoch);
  const Demand demand{{Need{.count = 1}}};
  for (const int minutes : {1, 2, 4, 8, 16, 32, 60, 60}) {
    REQUIRE(Decide({&pool}, demand)[0].submits);
    pool.BeginSubmit();
    pool.OnSubmitted(Fail(ErrorCode::kDenied, "QOSMaxSubmitJobPerUserLimit"));
    pool.AdvanceTo(pool.now() + 60 * minutes - 1);
    CHECK_THAT(Decide({&pool}, demand)[0].reason, Contains("QOSMax"));
    pool.AdvanceTo(pool.now() + 1);
  }
}

TEST_CASE("other pools and other nodes are supply") {
  Site first(1);
  const Pool second(Site::NewRecord(1), Site::kEpoch);
  const auto second_submits = [&] {
    return Decide({&first.pool, &second}, first.demand)[1].submits;
  };
  first.tasks().count = 32;
  for (int i = 0; i < 5; ++i) {
    CHECK_FALSE(second_submits());
    first.Run(1);
  }
  first.tasks().count = 33;
  CHECK(second_submits());
  first.demand.other_nodes = {{"desktop", 1, 1}};
  CHECK_FALSE(second_submits());
}

TEST_CASE("a suspended worker is no supply for waiting work") {
  Site site(2);
  site.tasks().count = 1;
  site.Run(10);
  auto nodes = site.RunTasks();
  nodes["1"] = {WorkerNode::State::kSuspended};  // with no load report
  site.pool.Observe(nodes);
  CHECK_FALSE(Decide({&site.pool}, site.demand)[0].submits);
  site.tasks().count = 2;
  CHECK(Decide({&site.pool}, site.demand)[0].submits);
}

TEST_CASE("guests that exceed home's memory keep a place for a successor") {
  Site site(3);
  site.lifetime = 3600;
  site.demand.guests_exceed_home = true;
  site.tasks().count = 200;
  site.Run(2900);
  CHECK(site.submissions == 2);
  site.Run(200);
  CHECK(site.submissions == 3);
}

}  // namespace
}  // namespace ssi::workers
