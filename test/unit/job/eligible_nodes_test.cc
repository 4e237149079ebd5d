// What `ssictl why` says of the nodes where a process could be.
#include "job/eligible_nodes.h"

#include <catch2/catch.hpp>

#include "balancer/switches.h"
#include "process/cpu/cpu_features.h"

namespace ssi {
namespace {

using Catch::Contains;

constexpr std::uint64_t kMiB = 1 << 20;

wire::NodeStatus& Add(wire::NodesResponse& nodes, const std::string& name,
                      std::uint32_t switches = 0) {
  auto& node = *nodes.add_nodes();
  node.mutable_info()->set_name(name);
  node.mutable_info()->set_memory_total(100 * kMiB);
  node.mutable_load()->set_memory_free(100 * kMiB);
  node.mutable_load()->set_switches(switches);
  node.set_state("up");
  return node;
}

wire::WhyResponse Look(const wire::NodesResponse& nodes,
                       const MigrationCandidate& process) {
  wire::WhyResponse why;
  AddNodeEligibility(nodes, process, why);
  return why;
}

TEST_CASE("each node that takes no guests says why before it is asked",
          "[deputy]") {
  wire::NodesResponse nodes;
  Add(nodes, "n1", balancer::kOwner);  // home
  Add(nodes, "n2", balancer::kNoGuests);
  Add(nodes, "n3", balancer::kOwner);
  Add(nodes, "n4", balancer::kHours);
  Add(nodes, "n5", balancer::kFull);
  Add(nodes, "n6").set_state("down");
  Add(nodes, "n7").mutable_load()->set_memory_free(kMiB);
  History history;
  auto why = Look(nodes, {history, 2 * kMiB});
  REQUIRE(why.places_size() == 6);
  CHECK(WhyNoEligibleNode(why) ==
        "n2: it takes no guests; n3: its owner needs it; n4: it takes no "
        "guests at this time; n5: it is full; n6 is down; it needs 2.0 MiB, "
        "and n7 has 1.0 MiB free");
  // One is enough. Who does not tell its load takes what a person sends.
  Add(nodes, "n8", balancer::kQuiet);
  why = Look(nodes, {history, 2 * kMiB});
  CHECK(why.places(6).closed().empty());
  CHECK(WhyNoEligibleNode(why).empty());
}

TEST_CASE("a node whose CPU can do more than home's is open, with a note",
          "[deputy]") {
  CpuFeatureSet home;
  wire::NodesResponse nodes;
  Add(nodes, "n1").mutable_info()->set_cpu_features(home.ToText());
  std::string more = home.ToText();
  more.replace(0, 1, "10000000");  // AVX, the 28th bit of the first word
  Add(nodes, "n2").mutable_info()->set_cpu_features(more);
  Add(nodes, "n3").mutable_info()->set_cpu_features(home.ToText());
  auto why = Look(nodes, {History()});
  CHECK(WhyNoEligibleNode(why).empty());
  CHECK_THAT(why.places(0).note(),
             Contains("second choice") && Contains("(avx)"));
  CHECK(why.places(1).note().empty());
}

TEST_CASE("a node's refusal holds until the process is smaller", "[deputy]") {
  wire::NodesResponse nodes;
  Add(nodes, "n1");
  CHECK(WhyNoEligibleNode(Look(nodes, {History()})) ==
        "there is no other node");
  Add(nodes, "n2");
  History history;
  Hop refused;
  refused.to = "n2";
  refused.reason = "n2 refused: it needs too much";
  history.Add(refused);
  CHECK(WhyNoEligibleNode(Look(nodes, {history, 50 * kMiB, 50 * kMiB})) ==
        refused.reason);
  CHECK(
      WhyNoEligibleNode(Look(nodes, {history, 40 * kMiB, 50 * kMiB})).empty());
}

}  // namespace
}  // namespace ssi
