#include "remote/guest/lifecycle_machine.h"

#include <array>
#include <string>

#include <catch2/catch.hpp>

namespace ssi {
namespace {

TEST_CASE("each event in each state of a guest's lifecycle") {
  using Event = LifecycleMachine::Event;
  // A row for each state, in their order: where start, freeze, still, settle,
  // quiet, resume and end lead, by the numbers of the states.
  const std::array<std::string, 7> want = {"1000006", "1211116", "2232216",
                                           "3234316", "4244516", "5255516",
                                           "6666666"};
  const std::array way = {Event::kStart,  Event::kFreeze, Event::kStill,
                          Event::kSettle, Event::kQuiet,  Event::kEnd};
  LifecycleMachine life;
  for (std::size_t state = 0; state < want.size(); ++state) {
    std::string found;
    for (int event = 0; event <= static_cast<int>(Event::kEnd); ++event) {
      LifecycleMachine next = life;
      const bool has_moved = next.Feed(static_cast<Event>(event));
      CHECK(has_moved == (next.state() != life.state()));
      found += std::to_string(static_cast<int>(next.state()));
    }
    CHECK(found == want.at(state));
    life.Feed(way.at(std::min(state, way.size() - 1)));
  }
}

}  // namespace
}  // namespace ssi
