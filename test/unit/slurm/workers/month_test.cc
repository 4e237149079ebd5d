// Simulates a month on four-hour allocations, with random queue waits,
// preemptions, failing commands, lost answers and restarts of the daemon.
#include <iostream>

#include "support/seed.h"
#include "unit/slurm/workers/site.h"

namespace ssi::workers {
namespace {

TEST_CASE("a simulated month keeps to the limit and wastes little") {
  constexpr double kHour = 3600;
  Site site(8);
  site.random.seed(test::TestSeed());
  site.step = 15;
  site.startup = 20;
  site.epilog = 20;
  site.longest_wait = 2 * kHour;
  site.failure_rate = 0.1;
  site.preemption_rate = 0.25;
  double attainable = 0;
  while (site.now < Site::kEpoch + 30 * 24 * kHour) {
    site.tasks().cpus = site.Random() < 0.5 ? 1 : 4;
    // A batch of up to twice the pool's size, whose tasks end one by one.
    auto& count = site.tasks().count;
    count = (64 + site.random() % 448) / site.tasks().cpus;
    for (double time = 72 * kHour * site.Random(); count > 0; --count) {
      const double before = site.now;
      site.Run(std::exchange(time, 30 * site.tasks().cpus));
      attainable += (site.now - before) *
                    std::min(8.0 * Site::kCpus,
                             static_cast<double>(count * site.tasks().cpus));
    }
    site.Run(kHour + 4 * kHour * site.Random());
    CHECK(site.LiveJobs() == 0);
    CHECK(site.pool.jobs().empty());
  }
  std::cout << site.submissions << " submissions, " << site.lost_answers
            << " lost answers, " << site.handovers << " handovers; used "
            << site.used / site.allocated << " of the allocated time, and "
            << site.used / attainable << " of that with no queue\n";
  CHECK(site.most_jobs == 8);
  CHECK(site.needless_submissions == 0);
  CHECK(site.used / site.allocated >= 0.9);
  CHECK(site.used / attainable >= 0.75);
  CHECK(site.shortest_query_gap >= 60);
  CHECK(site.lost_answers > 50);
}

}  // namespace
}  // namespace ssi::workers
