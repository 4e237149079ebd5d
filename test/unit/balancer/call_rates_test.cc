// Tests the estimate of a process's forwarded call rate, from /proc at home and
// from remote observations.
#include "balancer/call_rates.h"

#include <catch2/catch.hpp>

namespace ssi::balancer {
namespace {

using namespace std::chrono_literals;

// A second in which it has computed all the time.
HomeCounts Computing() {
  HomeCounts did;
  did.time = 1s;
  did.cpu = 1s;
  return did;
}

TEST_CASE("a CPU-bound process has a call rate of zero") {
  CallRates call_rates;
  call_rates.AtHome(Computing());
  auto expected = call_rates.Expected(1s);
  CHECK(expected.calls == 0);
  CHECK(expected.bytes == 0);
  CHECK(expected.returns == 0);
}

TEST_CASE("reads, waits and children are estimated before any migration") {
  CallRates call_rates;
  HomeCounts did = Computing();
  did.cpu = 500ms;
  did.transfers = 1000;
  did.waits = 200;
  did.bytes = 1 << 20;
  did.children = 5;
  call_rates.AtHome(did);
  auto expected = call_rates.Expected(1s);
  CHECK(expected.calls == Approx(2000));  // for a second of CPU time
  CHECK(expected.bytes == Approx(2 << 20));
  CHECK(expected.returns == Approx(10));
  did.waits = 3000;  // for a pipe, say
  for (int i = 0; i < 20; ++i) {
    call_rates.AtHome(did);
  }
  CHECK(call_rates.Expected(1s).calls == Approx(6000));
}

TEST_CASE("forks raise the call rate for a limited time") {
  CallRates call_rates;
  HomeCounts did = Computing();
  did.children = 20;
  call_rates.AtHome(did);
  CHECK(call_rates.Expected(1s).returns == Approx(20));
  for (int i = 0; i < 3; ++i) {
    call_rates.AtHome(Computing());
  }
  CHECK(call_rates.Expected(4s).returns > 3);
  for (int i = 0; i < 60; ++i) {
    call_rates.AtHome(Computing());
  }
  CHECK(call_rates.Expected(64s).returns < 0.1);
}

TEST_CASE("a burst of visits is soon forgotten, unless it repeats") {
  CallRates call_rates;
  Nanos used = 1h;
  for (const Nanos validity : {10s, 40s, 160s}) {
    call_rates.Arrive();
    call_rates.Away({.time = 200ms, .returns = 3}, used);
    used += validity;
    CHECK(call_rates.Expected(used - 1s).returns == Approx(15));
    CHECK(call_rates.Expected(used).returns == 0);
  }
  call_rates.Arrive();
  call_rates.Away({.time = 200ms}, used);
  call_rates.Away({.time = 200ms, .returns = 3}, used + 1min);
  CHECK(call_rates.Expected(used + 70s).returns == 0);
}

TEST_CASE("system time counts as calls until it is measured remotely") {
  CallRates call_rates;
  HomeCounts did = Computing();
  did.system = 400ms;
  call_rates.AtHome(did);
  CHECK(call_rates.Expected(1s).calls == Approx(350'000));
  did.faults = 390'000;  // it is not, where pages are what it asks for
  CallRates grows;
  grows.AtHome(did);
  CHECK(grows.Expected(1s).calls == 0);
  // Going away would cost little of what it has used by now.
  CHECK(call_rates.Expected(11s).calls == 0);
  // There it did what was feared.
  call_rates.Arrive();
  RemoteCounts away;
  away.time = 250ms;
  away.calls = 200;
  away.link = 200ms;
  call_rates.Away(away, 11s);
  CHECK(call_rates.waiting() == Approx(0.8));
  CHECK(call_rates.Seen(11s).calls == Approx(4000));
  CHECK(call_rates.Expected(12s).calls == Approx(4000));
  CHECK(call_rates.Expected(100s).calls == Approx(4000));
  CHECK(call_rates.Expected(200s).calls == 0);  // and is tried again
}

TEST_CASE("a remote measurement overrides a pessimistic estimate") {
  CallRates call_rates;
  HomeCounts did = Computing();
  did.system = 400ms;
  call_rates.AtHome(did);
  call_rates.Arrive();
  RemoteCounts away;
  away.time = 1s;
  call_rates.Away(away, 2s);
  CHECK(call_rates.waiting() == 0);
  CHECK(call_rates.Seen(2s).calls == 0);
  CHECK(call_rates.Expected(3s).calls == 0);  // also when it is home again
}

TEST_CASE("a start-up is forgotten once the program computes, but only once") {
  HomeCounts imports = Computing();
  imports.transfers = 3000;
  imports.bytes = 27 << 20;
  imports.system = 300ms;
  imports.children = 1;
  CallRates call_rates;
  if (GENERATE(false, true)) {
    call_rates.Away({.time = 250ms, .calls = 400, .link = 200ms}, 50ms);
  }
  call_rates.AtHome(imports);
  REQUIRE(call_rates.Expected(1s).calls >= 3000);
  call_rates.AtHome(Computing());
  CHECK(call_rates.Expected(2s).calls == 0);
  CHECK(call_rates.Expected(2s).bytes == 0);
  CHECK(call_rates.Expected(2s).returns == 0);
  call_rates.AtHome(imports);
  call_rates.AtHome(Computing());
  CHECK(call_rates.Expected(4s).calls > 500);
}

TEST_CASE("waiting time is shared among the CPUs of a multithreaded process") {
  CallRates call_rates;
  RemoteCounts away;
  away.time = 1s;
  away.cpus = 4;
  away.calls = 900;
  away.link = 900ms;
  call_rates.Away(away, 10s);
  CHECK(call_rates.waiting() == Approx(0.225));
  CHECK(call_rates.Seen(10s).calls == Approx(900 / 3.1));
}

}  // namespace
}  // namespace ssi::balancer
