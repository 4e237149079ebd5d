#include "node/control/status_summary.h"

#include <algorithm>

#include <catch2/catch.hpp>

namespace ssi {
namespace {

void AddNodeTo(StatusFacts& facts, const std::string& name,
               const std::string& state, const std::string& release = "1.0") {
  wire::NodeStatus& node = *facts.nodes.add_nodes();
  node.set_state(state);
  node.mutable_info()->set_name(name);
  node.mutable_info()->set_version(release);
  node.mutable_info()->add_cpus(0);
}

TEST_CASE("the status suggests the next step") {
  StatusFacts facts;
  facts.release = "1.0";
  CHECK_THAT(StatusSummary(facts), Catch::StartsWith("No ssid runs"));
  AddNodeTo(facts, "a", "up");
  CHECK_THAT(StatusSummary(facts), Catch::Contains("Next: `ssictl up HOST"));
  AddNodeTo(facts, "b", "up");
  CHECK_THAT(StatusSummary(facts), Catch::Contains("Next: `ssirun CMD`") &&
                                       !Catch::Contains("problem"));
  wire::JobStatus& job = *facts.jobs.add_jobs();
  job.set_processes(3);
  job.set_away(2);
  CHECK_THAT(StatusSummary(facts),
             Catch::Contains("1; processes: 3, of which 2 on other") &&
                 Catch::Contains("Next: `ssictl ps`"));
}

TEST_CASE("the status of a large cluster with problems fits on a screen") {
  StatusFacts facts;
  facts.release = "1.0";
  facts.why_no_criu = "criu not found";
  AddNodeTo(facts, "a", "up");
  AddNodeTo(facts, "old", "up", "0.9");
  for (int i = 0; i < 500; ++i) {
    AddNodeTo(facts, "n" + std::to_string(i), "down");
  }
  const std::string text = StatusSummary(facts);
  CHECK(std::ranges::count(text, '\n') < 24);
  CHECK_THAT(text, Catch::Contains("2 of 502 up; CPUs: 2") &&
                       Catch::Contains("not up: n0, n1, n2, n3 and 496 more") &&
                       Catch::Contains("another release: old (`ssictl up`") &&
                       Catch::Contains("no checkpoints: criu not found"));
}

}  // namespace
}  // namespace ssi
