// Tests WhyNotMovable() on a process that keeps running.
#include "deputy/stand_in/movable.h"

#include <unistd.h>

#include <thread>

#include <catch2/catch.hpp>

namespace ssi {
namespace {

TEST_CASE("a thread that exits has no namespace of its own") {
  const std::jthread starter([](const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      std::thread([] {}).join();
    }
  });
  const Baseline baseline = BaselineOfThisProcess();
  for (int i = 0; i < 10'000; ++i) {
    REQUIRE_THAT(
        WhyNotMovable(HostPid(::getpid()), baseline, false).value_or(""),
        !Catch::Contains("namespace"));
  }
}

}  // namespace
}  // namespace ssi
