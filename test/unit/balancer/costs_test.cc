// Tests the learned latency and bandwidth of links between nodes.
#include "balancer/costs.h"

#include <catch2/catch.hpp>

#include "base/round_trip.h"

namespace ssi::balancer {
namespace {

using namespace std::chrono_literals;

TEST_CASE("a round trip that waited for a CPU hardly counts") {
  RoundTrip way;
  CHECK_FALSE(way.known());
  way.Add(1ms, 1h);
  way.Add(9ms, 1h + 1s);
  CHECK(way.time() == 2ms);
  CHECK(way.at() == 1h + 1s);
  way.Add(500us, 1h + 2s);
  CHECK(way.time() == 500us);
  // One that has really become longer is known after some answers.
  for (int i = 0; i < 20; ++i) {
    way.Add(9ms, 1h + 3s);
  }
  CHECK(way.time() > 8ms);
}

TEST_CASE("a call takes at least the link's round trip") {
  LinkCostTable book;
  CHECK(book.Of("n2").call == Costs().call);
  CHECK(book.Of("n2").move == Costs().move);
  CHECK_FALSE(book.FindRoundTrip("n2").known());
  book.AddRoundTrip("n2", 10ms, 1h);
  CHECK(book.Of("n2").call == 10ms);
  CHECK(book.Of("n2").move > Costs().move + 10ms);
  CHECK(book.Of("n3").call == Costs().call);
  // Shorter than the fixed overhead of a call.
  book.AddRoundTrip("n2", 1us, 1h);
  CHECK(book.Of("n2").call == Costs().call);
}

TEST_CASE("small migrations give the fixed cost and large ones the bandwidth") {
  LinkCostTable book;
  for (int i = 0; i < 40; ++i) {
    book.AddMove("n2", 12ms, 1'000'000);
  }
  CHECK(InSeconds(book.Of("n2").move) == Approx(0.010).epsilon(0.01));
  CHECK(book.Of("n2").bytes_per_second == Costs().bytes_per_second);
  for (int i = 0; i < 40; ++i) {
    book.AddMove("n2", 1010ms, 100'000'000);
  }
  Costs known = book.Of("n2");
  CHECK(known.bytes_per_second == Approx(1e8).epsilon(0.01));
  CHECK(InSeconds(known.MigrationTime(200'000'000)) ==
        Approx(2.01).epsilon(0.01));
  book.AddMove("n2", 1us, 0);  // it was there already
  CHECK(InSeconds(book.Of("n2").move) == Approx(0.010).epsilon(0.01));
  CHECK(book.Of("n3").move == Costs().move);
}

TEST_CASE("no migration is expected to be faster than its link") {
  LinkCostTable book;
  book.SetCapacity("n2", 1e7);
  CHECK(book.Of("n2").TransferTime(500'000'000) == 50s);
  book.SetCapacity("n2", 1e10);
  CHECK(book.Of("n2").bytes_per_second == Costs().bytes_per_second);
  // One slow move is believed at once.
  book.AddMove("n2", Costs().move + 10s, 100'000'000);
  CHECK(book.Of("n2").bytes_per_second == Approx(1e7));
}

}  // namespace
}  // namespace ssi::balancer
