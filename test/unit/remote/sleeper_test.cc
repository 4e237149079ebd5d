#include "remote/calls/sleeper.h"

#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <array>

#include <catch2/catch.hpp>

namespace ssi {
namespace {

// Only the kernel learns promptly that a clock was set or that the machine was
// suspended.
TEST_CASE("absolute sleeps are left to the kernel", "[remote]") {
  Loop loop;
  SystemClock clock;
  Sleeper sleeper(loop, clock, HostPid{::getpid()});
  timespec minute{60, 0};
  auto at = reinterpret_cast<std::uint64_t>(&minute);
  auto never = [](std::int64_t) {
    FAIL("it has not slept");
  };
  for (std::uint64_t id : std::array<std::uint64_t, 3>{
           CLOCK_REALTIME, CLOCK_MONOTONIC, CLOCK_BOOTTIME}) {
    CHECK_FALSE(
        sleeper.Begin(SYS_clock_nanosleep, {id, TIMER_ABSTIME, at, 0}, never));
    CHECK_FALSE(sleeper.Sleeping());
  }
  std::int64_t result = 0;
  REQUIRE(sleeper.Begin(SYS_clock_nanosleep, {CLOCK_REALTIME, 0, at, 0},
                        [&](std::int64_t code) { result = code; }));
  CHECK(sleeper.Sleeping());
  sleeper.Interrupt();
  CHECK(result == kRestartBlock);
  auto rest = sleeper.TakePending();
  REQUIRE(rest);
  CHECK(rest->left > std::chrono::seconds(1));
}

}  // namespace
}  // namespace ssi
