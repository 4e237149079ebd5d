#include "balancer/decide_several.h"

#include <algorithm>

#include <catch2/catch.hpp>

namespace ssi::balancer {
namespace {

using namespace std::chrono_literals;

NodeView LoadedNode(const std::string& name, double runnable) {
  NodeView node;
  node.name = name;
  node.runnable = runnable;
  return node;
}

std::vector<ProcessView> Programs(int count, Nanos expected) {
  std::vector<ProcessView> programs;
  for (int pid = 1; pid <= count; ++pid) {
    ProcessView program;
    program.pid = pid;
    program.where = "n1";
    program.work = 1;
    program.used = 1ms;
    program.expected = expected;
    program.settled = Nanos::max();
    programs.push_back(program);
  }
  return programs;
}

// How many go to each other node.
std::vector<std::ptrdiff_t> Sent(const std::vector<NodeView>& nodes,
                                 const std::vector<ProcessView>& programs,
                                 std::size_t most = 100) {
  auto moves = DecideSeveral(nodes, programs, "n1", most,
                             [](std::size_t) { return std::size_t{0}; });
  std::vector<std::ptrdiff_t> sent;
  for (std::size_t i = 1; i < nodes.size(); ++i) {
    sent.push_back(
        std::ranges::count(moves.choices, nodes[i].name, &Choice::to));
  }
  // Each is found once, and goes once at most.
  CHECK(moves.findings.size() <= programs.size());
  return sent;
}

using Counts = std::vector<std::ptrdiff_t>;

TEST_CASE("several programs migrate at once, each accounting for the others") {
  CHECK(Sent({LoadedNode("n1", 4), LoadedNode("n2", 0)}, Programs(4, 1s)) ==
        Counts{2});
  CHECK(Sent({LoadedNode("n1", 6), LoadedNode("n2", 0), LoadedNode("n3", 0)},
             Programs(6, 1s)) == Counts{2, 2});
  CHECK(Sent({LoadedNode("n1", 4), LoadedNode("n2", 4)}, Programs(4, 1s)) ==
        Counts{0});
  CHECK(
      Sent({LoadedNode("n1", 9), LoadedNode("n2", 0), LoadedNode("n3", 0)},
           Programs(9, 1s), 3)[0] +
          Sent({LoadedNode("n1", 9), LoadedNode("n2", 0), LoadedNode("n3", 0)},
               Programs(9, 1s), 3)[1] ==
      3);
}

TEST_CASE("programs too short to repay a migration stay") {
  CHECK(Sent({LoadedNode("n1", 4), LoadedNode("n2", 0)}, Programs(4, 5ms)) ==
        Counts{0});
  CHECK(Sent({LoadedNode("n1", 4), LoadedNode("n2", 0)}, Programs(4, 70ms))[0] >
        0);
}

TEST_CASE("nothing migrates to a closed node or from one that keeps its work") {
  auto closed = LoadedNode("n2", 0);
  closed.closed = "it is full";
  CHECK(Sent({LoadedNode("n1", 4), closed}, Programs(4, 1s)) == Counts{0});
  auto home = LoadedNode("n1", 4);
  home.keeps = true;
  CHECK(Sent({home, LoadedNode("n2", 0)}, Programs(4, 1s)) == Counts{0});
}

}  // namespace
}  // namespace ssi::balancer
