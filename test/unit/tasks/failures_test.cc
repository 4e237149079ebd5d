// The pure rules for tasks that fail or cannot resume.
#include <catch2/catch.hpp>

#include "job/debug/run_beside.h"
#include "tasks/home/node_health.h"
#include "tasks/home/task_table.h"
#include "tasks/runs/failed_checkpoints.h"
#include "tasks/runs/space_forecast.h"

namespace ssi::tasks {

namespace {

// Returns the seconds until a task that every node refuses fails, up to a day.
long SecondsUntilUsedUp(TaskEvent::Obstacle obstacle, bool neighbours_run) {
  ResumeTries tries;
  long now = 0;
  for (; now < 86'400; ++now) {
    tries.Exclude("b", "why");
    tries.OnRefused(obstacle, "why");
    if (tries.AreUsedUp(neighbours_run)) {
      break;
    }
    tries.Wait(std::chrono::seconds(now));
  }
  return now;
}

TEST_CASE("a refusal is tried again for as long as its cause may pass") {
  CHECK(SecondsUntilUsedUp(TaskEvent::DAMAGE, true) == 0);
  CHECK(SecondsUntilUsedUp(TaskEvent::SURROUNDINGS, true) == 38);
  CHECK(SecondsUntilUsedUp(TaskEvent::NODE, false) / 60 == 21);
  CHECK(SecondsUntilUsedUp(TaskEvent::NODE, true) == 86'400);
}

TEST_CASE("a task starts over by itself only twice") {
  DirectTask task;
  TaskEvent running;
  running.set_kind(TaskEvent::RUNNING);
  running.set_has_started_over(true);
  task.Account(running);
  CHECK(task.NextStart().start_over() == StartTask::IF_SAFE);
  task.Account(running);
  CHECK(task.NextStart().start_over() == StartTask::NEVER);
}

TEST_CASE(
    "a node is bad if its failures succeed elsewhere, and nothing there") {
  NodeHealth health;
  for (std::uint64_t task = 1; task <= 6; ++task) {
    health.OnFailed(task, "b");
  }
  CHECK(health.HasFailedOn(1, "b"));
  CHECK_FALSE(health.HasFailedOn(1, "c"));
  CHECK(health.OnSucceeded(1, "c").empty());
  CHECK(health.OnSucceeded(2, "c").empty());
  SECTION("all fails there") {
    CHECK(health.OnSucceeded(3, "c") == std::vector<std::string>{"b"});
  }
  SECTION("lines fail anywhere at their first attempt") {
    CHECK(health.OnSucceeded(7, "b").empty());
    for (std::uint64_t task = 3; task <= 6; ++task) {
      CHECK(health.OnSucceeded(task, "c").empty());
    }
  }
}

TEST_CASE("the checkpoints of failed lines leave room for the others") {
  constexpr std::uint64_t kGiB = std::uint64_t{1} << 30;
  const std::vector<std::uint64_t> large(5, kGiB);
  CHECK(CountSurplusCheckpoints(large, 5, 100 * kGiB) == 0);
  CHECK(CountSurplusCheckpoints(large, 2, 100 * kGiB) == 3);
  CHECK(CountSurplusCheckpoints(large, 5, kGiB) == 2);
  CHECK(CountSurplusCheckpoints(std::vector{9 * kGiB}, 1, 0) == 0);
  CHECK(CountSurplusCheckpoints(std::vector<std::uint64_t>(100, 1 << 20), 1,
                                UINT64_MAX) == 0);
}

TEST_CASE("a debugger gets a process unless it names one") {
  using Words = std::vector<std::string>;
  CHECK(WithProcessToAttach({"/bin/strace", "-f"}, 7) ==
        Words{"/bin/strace", "-p", "7", "-f"});
  CHECK(WithProcessToAttach({"gdb", "-p", "9"}, 7) == Words{"gdb", "-p", "9"});
  CHECK(WithProcessToAttach({"ps"}, 7) == Words{"ps"});
}

TEST_CASE("checkpoints that may not fit are warned of") {
  constexpr std::uint64_t kGib = 1U << 30;
  SpaceFacts facts{"/saved", kGib, 3, 256, 768 * kGib};
  CHECK_THAT(DescribeSpace(facts),
             Catch::StartsWith("checkpoints will need about 768.0 GiB"));
  facts.programs = kGib;
  CHECK_THAT(DescribeSpace(facts),
             Catch::Matches("warning: .* 769.0 GiB .* 1.0 GiB of programs.*"));
  facts.programs = 0;
  facts.is_in_home = true;
  CHECK_THAT(DescribeSpace(facts),
             Catch::Matches("warning: .* quota of your home .*"));
  facts.available = 20 * kGib;
  CHECK_THAT(DescribeSpace(facts),
             Catch::Matches("warning: .* only 20.0 GiB.*"));
}

}  // namespace

}  // namespace ssi::tasks
