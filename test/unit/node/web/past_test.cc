// The last minutes of the nodes.
#include "node/web/past.h"

#include <catch2/catch.hpp>

namespace ssi::web {
namespace {

void AddNode(wire::NodesResponse& nodes, const std::string& name,
             double runnable) {
  auto& node = *nodes.add_nodes();
  node.mutable_info()->set_name(name);
  node.mutable_info()->add_cpus(0);
  node.mutable_info()->add_cpus(1);
  node.mutable_info()->set_memory_total(1000);
  node.mutable_load()->set_memory_free(250);
  node.mutable_load()->set_runnable(runnable);
  node.mutable_load()->set_guests(3);
  node.set_state("up");
}

TEST_CASE("load history is in percent and of bounded length") {
  Past past;
  for (std::size_t i = 0; i < Past::kLooks + 5; ++i) {
    wire::NodesResponse nodes;
    AddNode(nodes, "n1", i == Past::kLooks + 4 ? 3 : 1);
    past.Add(nodes);
  }
  auto told = past.Tell();
  REQUIRE(told.nodes_size() == 1);
  const auto& node = told.nodes(0);
  CHECK(node.node() == "n1");
  REQUIRE(node.load_size() == static_cast<int>(Past::kLooks));
  CHECK(node.load(0) == 50);
  CHECK(*node.load().rbegin() == 150);
  CHECK(*node.memory().rbegin() == 75);
  CHECK(*node.guests().rbegin() == 3);
}

TEST_CASE("history shows a down node as idle and drops a departed one") {
  Past past;
  wire::NodesResponse nodes;
  AddNode(nodes, "n1", 1);
  AddNode(nodes, "n2", 1);
  past.Add(nodes);
  nodes.mutable_nodes(0)->set_state("down");
  nodes.mutable_nodes()->RemoveLast();
  past.Add(nodes);
  auto told = past.Tell();
  REQUIRE(told.nodes_size() == 1);
  CHECK(told.nodes(0).load(0) == 50);
  CHECK(told.nodes(0).load(1) == 0);
}

}  // namespace
}  // namespace ssi::web
