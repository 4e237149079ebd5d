#include "migration/limits.h"

#include <limits>

#include <catch2/catch.hpp>

namespace ssi::migration {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::seconds;

TEST_CASE("the remote watchdog expires before home's grace period",
          "[migration]") {
  for (Nanos wish : {Nanos(0), Nanos(seconds(5)), Nanos(seconds(17)),
                     kGracePeriod, Nanos(hours(48)), Nanos::max()}) {
    Nanos grace = BoundedGrace(wish);
    Nanos watchdog = WatchdogTimeoutFor(wish);
    CHECK(watchdog > seconds(2));  // it survives a lost heartbeat or two
    // The worst: home's clock 1 % fast, the other 1 % slow, and the last
    // message 1.9 s under way after home closed the connection.
    Nanos home_ends = grace * 100 / 101;
    Nanos watchdog_ends = milliseconds(1900) + watchdog * 101 / 100;
    CHECK(watchdog_ends <= home_ends + grace / 1000);
  }
}

TEST_CASE("the restore of a whole job of any size gets enough time",
          "[migration]") {
  CHECK(JobRestoreLimit(std::uint64_t{10} << 30U) == seconds(60 + 160));
  CHECK(JobRestoreLimit(std::numeric_limits<std::uint64_t>::max()) ==
        seconds(60 + 3600));
}

}  // namespace
}  // namespace ssi::migration
