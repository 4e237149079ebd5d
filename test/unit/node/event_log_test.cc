// Tests the user-visible log of membership events.
#include "node/membership/event_log.h"

#include <catch2/catch.hpp>

namespace ssi {
namespace {

using namespace std::chrono_literals;

TEST_CASE("events are listed in time order") {
  balancer::History history;
  // Who joins late begins with a small number of order.
  for (int i : {3, 1, 2, 4}) {
    balancer::Event event;
    event.node = balancer::NodeId{1};
    event.version.incarnation = static_cast<std::uint64_t>(i);
    event.order = static_cast<std::uint64_t>(5 - i);
    event.at = std::max(i, 2) * 1s;
    REQUIRE(history.Add(event));
  }
  const EventLog log([](balancer::NodeId) { return nullptr; });
  const auto all = log.All(history);
  std::vector<std::uint64_t> told;
  for (const auto& event : all.events()) {
    told.push_back(event.incarnation());
  }
  // 2 and 1 were at the same time: as the history has them.
  CHECK(told == std::vector<std::uint64_t>{2, 1, 3, 4});
}

}  // namespace
}  // namespace ssi
