// A job's total time, when somebody changes its limit in Slurm.
#include "tasks/submitted/runner/time_limits.h"

#include <catch2/catch.hpp>

#include "slurm/jobs/site_config.h"

namespace ssi::queue {
namespace {

// Slurm shows these limits in turn, in a run after `used` seconds.
TimeLimits LimitsAfter(std::optional<unsigned> time, unsigned allocation,
                       const std::vector<unsigned>& shown, unsigned used = 0,
                       unsigned time_min = 0) {
  Job job;
  if (time) {
    job.set_time(*time);
  }
  job.mutable_slurm()->set_allocation(allocation);
  TimeLimits limits;
  for (const unsigned limit : shown) {
    FollowTimeLimit(
        job, {"7", {.time_limit = limit, .time_min = time_min}, used}, limits);
  }
  return limits;
}

TEST_CASE("a limit that nobody has changed leaves the total as it is") {
  CHECK(LimitsAfter(600, 60, {60, 60}).total() == 600);
  CHECK(LimitsAfter(0, 60, {60}).total() == 0);
  CHECK(LimitsAfter({}, 0, {300}).total() == 300);
  CHECK_FALSE(LimitsAfter(600, 60, {60, 60}).was_changed());
  CHECK_FALSE(LimitsAfter({}, 0, {300}).was_changed());
  CHECK_FALSE(LimitsAfter(600, 300, {60}, 0, 60).was_changed());
}

TEST_CASE("ssictl update sets the total, whatever it has changed in Slurm") {
  TimeLimits limits = LimitsAfter(120, 60, {60, 600});
  Job job;
  job.set_time(300);
  job.set_revision(1);
  job.add_updated("time");
  FollowTimeLimit(job, {"7", {.time_limit = 60}, 45}, limits);
  CHECK(limits.total() == 300);
  CHECK_FALSE(limits.was_changed());
  FollowTimeLimit(job, {"7", {.time_limit = 600}, 45}, limits);
  CHECK(limits.total() == 645);
}

TEST_CASE("a longer limit holds for the whole of its allocation") {
  CHECK(LimitsAfter(120, 60, {600}).total() == 600);
  CHECK(LimitsAfter(120, 60, {60, 600}, 45).total() == 645);
  CHECK(LimitsAfter(120, 60, {60, 0}).total() == 0);
  CHECK(LimitsAfter(6000, 60, {60, 600}).total() == 6000);
  CHECK(LimitsAfter(6000, 60, {60, 600, 600}).was_changed());
}

TEST_CASE("a shorter limit is the total only of a job of one allocation") {
  CHECK(LimitsAfter(600, 600, {600, 60}).total() == 60);
  CHECK(LimitsAfter({}, 0, {600, 60}).total() == 60);
  CHECK(LimitsAfter(6000, 600, {600, 60}).total() == 6000);
  CHECK(LimitsAfter(6000, 600, {60}).was_changed());
}

TEST_CASE("a long allocation is left while Slurm would still miss its node") {
  using namespace std::chrono_literals;
  const slurm::SiteConfig config =
      slurm::SiteConfig::Parse(
          "Configuration data\nJobRequeue      = 0\n"
          "SlurmdTimeout   = 300 sec\n")
          .value_or(slurm::SiteConfig{true, 0});
  CHECK_FALSE(config.requeues_by_default);
  CHECK_FALSE(slurm::SiteConfig::Parse(""));
  const std::chrono::seconds timeout(config.node_timeout);
  CHECK(TimeToMissNode(4h, timeout) == 450s);
  CHECK(TimeToMissNode(3h, timeout) == 0s);
}

}  // namespace
}  // namespace ssi::queue
