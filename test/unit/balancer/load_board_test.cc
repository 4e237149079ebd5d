#include "balancer/load_board.h"

#include <catch2/catch.hpp>

using namespace ssi::balancer;
using namespace std::chrono_literals;

namespace {

AgedLoad Aged(unsigned node, ssi::Nanos age, float runnable = 1) {
  AgedLoad load{NodeId{node}, age, {}};
  load.load.runnable = runnable;
  return load;
}

}  // namespace

TEST_CASE("of two loads of a node the newer one stays") {
  LoadBoard board(NodeId{1});
  board.Merge({Aged(2, 3s, 0.5F)}, 100s);
  board.Merge({Aged(2, 5s, 7)}, 101s);
  auto known = board.Newest(10, 102s);
  REQUIRE(known.size() == 1);
  CHECK(known[0].age == 5s);
  CHECK(known[0].load.runnable == 0.5F);
  board.Merge({Aged(2, 1s, 7)}, 102s);
  CHECK(board.Newest(10, 102s)[0].load.runnable == 7);
}

TEST_CASE("a datagram takes its sender's load and the newest of others") {
  LoadBoard board(NodeId{1});
  Load own;
  own.guests = 3;
  board.SetOwn(own, 99s);
  for (unsigned node = 2; node < 30; ++node) {
    board.Merge({Aged(node, std::chrono::seconds(node))}, 100s);
  }
  auto window = board.Window(NodeId{3}, 100s);
  REQUIRE(window.size() == LoadBoard::kWindow);
  CHECK(window[0].node == NodeId{1});
  CHECK(window[0].age == 1s);
  CHECK(window[0].load.guests == 3);
  CHECK(window[1].node == NodeId{2});
  CHECK(window[2].node == NodeId{4});  // not what the receiver knows best
}

TEST_CASE("a board keeps the newest, none of itself, none of the future") {
  LoadBoard board(NodeId{1});
  for (unsigned node = 0; node < 2 * LoadBoard::kMaxLoads; ++node) {
    board.Merge({Aged(node, std::chrono::seconds(node))}, 1000s);
  }
  auto known = board.Newest(1000, 1000s);
  CHECK(known.size() == LoadBoard::kMaxLoads);
  CHECK(known.back().node == NodeId{LoadBoard::kMaxLoads});
  CHECK(known[1].node == NodeId{2});
  board.Merge({Aged(5000, -1s)}, 1000s);
  board.Forget(NodeId{2});
  CHECK(board.Newest(1000, 1000s).size() == LoadBoard::kMaxLoads - 1);
}
