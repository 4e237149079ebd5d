#include "balancer/cpu_credit.h"

#include <catch2/catch.hpp>

namespace ssi::balancer {
namespace {

using namespace std::chrono_literals;

// One process that begins at the first look, and a look each second.
struct Watched {
  CpuCredit cpu_credit;
  Nanos now = 1h;
  CpuCredit::Sample sample{7, now, Nanos(0)};

  Watched() { cpu_credit.Look({}, now); }
  void Live(int seconds, Nanos busy_in_each) {
    for (int i = 0; i < seconds; ++i) {
      now += 1s;
      sample.busy += busy_in_each;
      cpu_credit.Look(busy_in_each > 0s ? std::vector{sample}
                                        : std::vector<CpuCredit::Sample>(),
                      now);
    }
  }
  [[nodiscard]] bool HasEnough() const {
    return !cpu_credit.With(CpuCredit::kAdoptionThreshold).empty();
  }
};

TEST_CASE("a busy process has enough credit after 10 s, however many threads") {
  const Nanos busy = GENERATE(1s, 8s);
  Watched watched;
  watched.Live(9, busy);
  CHECK_FALSE(watched.HasEnough());
  watched.Live(1, busy);
  CHECK(watched.HasEnough());
}

TEST_CASE("a mostly idle process never has enough credit") {
  Watched watched;
  for (int i = 0; i < 1000; ++i) {
    watched.Live(8, 1s);
    watched.Live(20, 100ms);
    REQUIRE_FALSE(watched.HasEnough());
  }
}

TEST_CASE("short pauses keep the credit and a long one resets it") {
  Watched watched;
  for (int i = 0; i < 5; ++i) {
    watched.Live(4, 1s);
    watched.Live(1, 0s);
  }
  CHECK(watched.HasEnough());
  watched.Live(3600, 1s);
  watched.Live(60, 0s);
  CHECK(watched.cpu_credit.CreditOf(7) == 0s);
  // Its past does not count when it wakes.
  watched.Live(2, 1s);
  CHECK(watched.cpu_credit.CreditOf(7) == 1s);
}

TEST_CASE("the first sample counts the whole lifetime") {
  CpuCredit cpu_credit;
  cpu_credit.Look({{1, 0s, 71h}, {2, 0s, 1h}}, 72h);
  CHECK(cpu_credit.With(CpuCredit::kAdoptionThreshold) ==
        std::vector<std::int32_t>{1});
}

TEST_CASE("a reused pid does not inherit credit") {
  Watched watched;
  watched.Live(30, 1s);
  watched.sample = {7, watched.now, Nanos(0)};
  watched.Live(1, 1s);
  CHECK(watched.cpu_credit.CreditOf(7) == 1s);
}

}  // namespace
}  // namespace ssi::balancer
