#include "balancer/history.h"

#include <algorithm>
#include <random>

#include <catch2/catch.hpp>

#include "balancer/gossip_queue.h"

using namespace ssi::balancer;
using ssi::Nanos;

namespace {

Event Down(unsigned node, std::uint64_t order, unsigned by) {
  return {NodeId{node},
          {1, 1},
          State::kDown,
          Reason::kNoAnswer,
          NodeId{by},
          order,
          Nanos(static_cast<Nanos::rep>(1000 + order))};
}

}  // namespace

TEST_CASE("two observers of one change produce one event") {
  History one;
  History other;
  CHECK(one.Add(Down(7, 5, 1)));
  CHECK(other.Add(Down(7, 4, 2)));
  CHECK(one.digest() != other.digest());
  CHECK(one.Add(Down(7, 4, 2)));
  CHECK_FALSE(other.Add(Down(7, 5, 1)));
  CHECK(one.events() == other.events());
  CHECK(one.events().size() == 1);
  CHECK(one.digest() == other.digest());
}

TEST_CASE("the order in which events come makes no difference") {
  std::mt19937 random(1);
  std::vector<Event> events;
  for (unsigned i = 0; i < History::kMaxEvents + 300; ++i) {
    events.push_back(Down(i, 1 + i / 3, i % 7));
  }
  History straight;
  for (const auto& event : events) {
    straight.Add(event);
  }
  std::ranges::shuffle(events, random);
  History shuffled;
  for (const auto& event : events) {
    shuffled.Add(event);
    shuffled.Add(events.front());
  }
  CHECK(straight.events().size() == History::kMaxEvents);
  CHECK(straight.events() == shuffled.events());
  CHECK(straight.digest() == shuffled.digest());
  CHECK(straight.NextOrder() == 1 + (History::kMaxEvents + 299) / 3 + 1);
}

TEST_CASE("news is gossiped a limited number of times, newest first") {
  GossipQueue news;
  news.Add(Down(1, 1, 9));
  CHECK(news.Take(6, 4, 3).size() == 1);
  news.Add(Down(2, 2, 9));
  auto taken = news.Take(1, 4, 3);
  REQUIRE(taken.size() == 1);
  CHECK(taken[0].node == NodeId{2});
  CHECK(news.Take(6, 4, 3).size() == 2);
  CHECK(news.Take(6, 4, 3).size() == 2);
  CHECK(news.Take(6, 4, 3).empty());
}

TEST_CASE("a refuted suspicion is no longer gossiped") {
  Event suspected = Down(1, 0, 9);
  suspected.state = State::kUp;
  suspected.reason = Reason::kSuspected;
  Event refuted = suspected;
  refuted.reason = Reason::kRefuted;
  ++refuted.version.round;
  GossipQueue news;
  news.Add(suspected);
  news.Add(refuted);
  auto taken = news.Take(6, 4, 3);
  REQUIRE(taken.size() == 1);
  CHECK(taken[0] == refuted);
}

TEST_CASE("a datagram carries few events that need an address") {
  GossipQueue news;
  for (unsigned i = 0; i < 6; ++i) {
    Event up = Down(i, i, i);
    up.state = State::kUp;
    up.reason = Reason::kReady;
    news.Add(up);
  }
  CHECK(news.Take(6, 4, 3).size() == 4);
  news.Add(Down(10, 1, 1));
  CHECK(news.Take(6, 4, 3).size() == 5);
}
