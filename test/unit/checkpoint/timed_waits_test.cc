#include "checkpoint/processes/timed_waits.h"

#include <sys/syscall.h>

#include <catch2/catch.hpp>

#include "supervisor/waits/last_sleep.h"

namespace ssi::checkpoint {
namespace {

using std::chrono::seconds;

Wait Poll(int thread, Nanos until) {
  Wait wait;
  wait.set_thread(thread);
  wait.set_number(SYS_poll);
  wait.set_stack(0x7000);
  for (std::uint64_t arg : {0U, 0U, 60'000U, 0U, 0U, 0U}) {
    wait.add_args(arg);
  }
  wait.set_until(until.count());
  return wait;
}

TEST_CASE(
    "a wait ends when it would have, however many checkpoints there are") {
  Manifest before;
  *before.add_waits() = Poll(3, seconds(160));
  CHECK(DeadlineOfWait(Poll(3, {}), before, seconds(110), seconds(60)) ==
        seconds(160));
  SECTION("one that begins now") {
    CHECK(DeadlineOfWait(Poll(4, {}), before, seconds(110), seconds(60)) ==
          seconds(170));
  }
  SECTION("the same call again, later") {
    CHECK(DeadlineOfWait(Poll(3, {}), before, seconds(200), seconds(60)) ==
          seconds(260));
  }
  SECTION("without an end") {
    CHECK(DeadlineOfWait(Poll(4, {}), before, seconds(110), Nanos::max()) ==
          Nanos::max());
  }
}

TEST_CASE("the kernel tells when a thread last ran") {
  auto sched = waits::ParseSched(
      "cat (10260, #threads: 1)\n---------\n"
      "se.exec_start                                :        442714.988088\n"
      "nr_switches                                  :                    9\n"
      "nr_voluntary_switches                        :                    7\n");
  REQUIRE(sched);
  CHECK(sched->ran == Nanos(442'714'988'088));
  CHECK(sched->sleeps == 7);
  CHECK_FALSE(waits::ParseSched(""));
  CHECK_FALSE(
      waits::ParseSched("\nse.exec_start : 4\nnr_voluntary_switches : 7\n"));
}

}  // namespace
}  // namespace ssi::checkpoint
