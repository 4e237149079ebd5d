// Tests the artificial link delay that other tests use between their nodes.
#include "proto/slow_link.h"

#include <string>

#include <catch2/catch.hpp>

namespace ssi::proto {
namespace {

using namespace std::chrono_literals;

template <typename Done>
bool RunUntil(Loop& loop, Done done) {
  for (int i = 0; i < 1000 && !done(); ++i) {
    loop.restart();
    loop.run_one_for(10ms);
  }
  return done();
}

TEST_CASE("a slow link preserves order and can be flushed") {
  Loop loop;
  SystemClock clock;
  SlowLink way(loop, 20ms);
  std::string come;
  Nanos begin = clock.Monotonic();
  way.DeliverLater([&] { come += "a"; }, 10ms);
  way.DeliverLater([&] { come += "b"; });
  loop.poll();
  CHECK(come.empty());
  REQUIRE(RunUntil(loop, [&] { return come.size() == 2; }));
  CHECK(come == "ab");
  CHECK(clock.Monotonic() - begin >= 30ms);
  way.DeliverLater([&] { come += "c"; });
  way.DeliverAll();
  CHECK(come == "abc");
}

TEST_CASE("a slow link may be destroyed by its own callback") {
  Loop loop;
  auto way = std::make_unique<SlowLink>(loop, 1ms);
  int come = 0;
  for (int i = 0; i < 2; ++i) {
    way->DeliverLater([&] {
      ++come;
      way.reset();
    });
  }
  REQUIRE(RunUntil(loop, [&] { return come > 0; }));
  loop.restart();
  loop.run_for(5ms);
  CHECK(come == 1);
}

}  // namespace
}  // namespace ssi::proto
