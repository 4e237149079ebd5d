#include "migration/progress.h"

#include <catch2/catch.hpp>

namespace ssi::migration {
namespace {

using namespace std::chrono_literals;

constexpr Nanos kLimit = 60s;
constexpr Nanos kBegin = 1000s;

TEST_CASE("a migration that makes progress never times out", "[migration]") {
  Progress progress(kBegin);
  Nanos now = kBegin;
  std::uint64_t bytes = 0;
  // A byte in 59 s, for a day.
  while (now < kBegin + 24h) {
    now += 1s;
    bytes += now / 59s != (now - 1s) / 59s ? 1U : 0U;
    progress.Look(bytes, now);
    REQUIRE(progress.Left(kLimit) > Nanos(0));
    REQUIRE(progress.Left(kLimit) <= Progress::kLook);
  }
  CHECK(progress.bytes() == bytes);
}

TEST_CASE("a migration without progress times out", "[migration]") {
  Progress progress(kBegin);
  progress.Look(300, kBegin + 1s);
  Nanos now = kBegin + 1s;
  while (progress.Left(kLimit) > Nanos(0)) {
    now += progress.Left(kLimit);
    progress.Look(300, now);
  }
  CHECK(now == kBegin + 1s + kLimit);
  CHECK(progress.StallTime() == kLimit);
  // A step without bytes counts, too.
  progress.Step(now);
  CHECK(progress.Left(kLimit) == Progress::kLook);
}

TEST_CASE("time in which the observer was stopped does not count",
          "[migration]") {
  Progress progress(kBegin);
  progress.Look(300, kBegin + 1s);
  progress.Look(300, kBegin + 10min);
  CHECK(progress.Left(kLimit) == Progress::kLook);
}

}  // namespace
}  // namespace ssi::migration
