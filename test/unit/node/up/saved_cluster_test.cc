#include "node/up/saved_cluster.h"

#include <catch2/catch.hpp>

namespace ssi::up {
namespace {

// Written by the first release that kept one: it must open in all later ones.
constexpr const char* kFormOne =
    "ssi cluster 1\n"
    "state up\n"
    "port 7500\n"
    "options --accept-jobs --owner share\n"
    "host b node=b state=up\n"
    "host me@c:2222 slots=4 node=c-2 state=maybe\n"
    "host [::1]:2222 node=d state=by-hand\n"
    "host never state=down\n";

TEST_CASE("saved cluster state is read back", "[up]") {
  auto cluster = ParseCluster(kFormOne);
  REQUIRE(cluster);
  CHECK(cluster->is_up);
  CHECK(cluster->defaults.port == 7500);
  CHECK(cluster->defaults.options ==
        std::vector<std::string>{"--accept-jobs", "--owner", "share"});
  REQUIRE(cluster->nodes.size() == 4);
  CHECK(cluster->nodes[1].host.user == "me");
  CHECK(cluster->nodes[1].host.port == 2222);
  CHECK(cluster->nodes[1].host.slots == 4);
  CHECK(cluster->nodes[1].name == "c-2");
  CHECK(cluster->nodes[1].state == SavedCluster::State::kMaybe);
  CHECK(cluster->nodes[2].state == SavedCluster::State::kByHand);
  CHECK(cluster->nodes[3].name.empty());
  CHECK(cluster->nodes[1].settings == cluster->defaults);
  CHECK(cluster->home == cluster->defaults);
  CHECK(FormatCluster(*cluster) == kFormOne);
}

TEST_CASE("unknown fields are ignored and another format is refused", "[up]") {
  auto more = ParseCluster("ssi cluster 1\ncolour blue\nhost b size=big\n");
  REQUIRE(more);
  CHECK(more->nodes.size() == 1);
  auto later = ParseCluster("ssi cluster 2\nhost b\n");
  REQUIRE_FALSE(later);
  CHECK(later.error().code == ErrorCode::kUnsupported);
  for (const char* text :
       {"", "host b\n", "ssi cluster x\n", "ssi cluster 1\nhost -x\n",
        "ssi cluster 1\nhost\n"}) {
    auto bad = ParseCluster(text);
    INFO(text);
    REQUIRE_FALSE(bad);
    CHECK(bad.error().code == ErrorCode::kInvalid);
  }
}

TEST_CASE("a host that is named again keeps what is known of it", "[up]") {
  auto cluster = *ParseCluster("ssi cluster 1\nhost b slots=2 node=x\n");
  cluster.Add(*ParseHosts("b,c"));
  REQUIRE(cluster.nodes.size() == 2);
  CHECK(cluster.nodes[0].name == "x");
  CHECK(cluster.nodes[0].host.slots == 2);
  cluster.Add(*ParseHosts("b:4"));
  CHECK(cluster.nodes.size() == 2);
  CHECK(cluster.nodes[0].host.slots == 4);
}

TEST_CASE("a host that never came up is dropped when others are named",
          "[up]") {
  auto cluster = *ParseCluster(
      "ssi cluster 1\nhost typo state=down\nhost b state=up\nhost c\n");
  cluster.DropFailed(*ParseHosts("c"));
  REQUIRE(cluster.nodes.size() == 2);
  CHECK(cluster.Find({.name = "typo"}) == nullptr);
}

}  // namespace
}  // namespace ssi::up
