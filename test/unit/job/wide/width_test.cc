// Tests which nodes and workers `ssirun --wide` counts.
#include "job/wide/width.h"

#include <catch2/catch.hpp>

#include "balancer/switches.h"
#include "base/strings.h"

namespace ssi::wide {
namespace {

wire::NodeStatus& AddNode(wire::NodesResponse& cluster, const std::string& name,
                          int cpus, unsigned switches = 0) {
  auto& node = *cluster.add_nodes();
  node.set_state("up");
  node.mutable_info()->set_name(name);
  node.mutable_info()->mutable_cpus()->Resize(cpus, 0);
  node.mutable_load()->set_switches(switches);
  return node;
}

TEST_CASE("the width counts the tasks that fit on each open node") {
  wire::NodesResponse cluster;
  AddNode(cluster, "home", 2, balancer::kNoGuests);
  AddNode(cluster, "open", 6);
  AddNode(cluster, "full", 16, balancer::kFull);
  AddNode(cluster, "closed", 32, balancer::kOwner);
  AddNode(cluster, "lost", 64).set_state("down");
  CHECK(WidthOf(cluster, 1, {}).tasks == 24);
  CHECK(WidthOf(cluster, 4, {}).tasks == 5);
  CHECK(WidthOf(cluster, 1, {"open", "closed"}).tasks == 8);
  CHECK(WidthOf(cluster, 16, {}).warnings.empty());
  CHECK(WidthOf(cluster, 17, {}).tasks == 1);
  CHECK(WidthOf(cluster, 17, {}).warnings.size() == 1);
}

TEST_CASE("on a login node the width is that of present and future workers") {
  wire::NodesResponse cluster;
  AddNode(cluster, "home", 64, balancer::kLoginNode);
  auto& pool = *cluster.add_pools();
  pool.set_state("active");
  pool.set_max(8);
  SECTION("before the first one") {
    CHECK(WidthOf(cluster, 1, {}).tasks == 8);
    CHECK(WidthOf(cluster, 1, {}).warnings.size() == 1);
    const std::string options =
        GENERATE("-c 32", "-n4 --cpus-per-task=8", "--ntasks-per-node 32",
                 "-l select=1:ncpus=32,walltime=1:00");
    pool.set_system(options.starts_with("-l") ? "pbs" : "slurm");
    for (const std::string& word : SplitAt(options, ' ')) {
      pool.add_options(word);
    }
    CHECK(WidthOf(cluster, 1, {}).tasks == 256);
  }
  SECTION("with one") {
    AddNode(cluster, "worker", 10);
    pool.add_workers()->set_node("worker");
    pool.set_cpus(10);
    CHECK(WidthOf(cluster, 4, {}).tasks == 16);
    CHECK(WidthOf(cluster, 1, {"worker"}).tasks == 10);
    pool.set_state("paused");
    CHECK(WidthOf(cluster, 1, {}).tasks == 10);
  }
}

}  // namespace
}  // namespace ssi::wide
