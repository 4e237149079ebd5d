// All nodes are one system, whichever of them somebody is logged in on.
#include <signal.h>

#include <fstream>

#include <catch2/catch.hpp>

#include "cluster/steer/on_node.h"
#include "support/cluster.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

bool Has(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

TEST_CASE("a process keeps its name on each node", "[sample]") {
  Cluster cluster(3);
  Job job(cluster, {}, {"mawk", "BEGIN {for (;;) s += 1}"});
  REQUIRE(Eventually([&] { return NameOf(job.CommandPid()) == "mawk"; }, 10s));
  for (const char* node : {"n2", "n3"}) {
    REQUIRE(job.MoveTo(node));
    REQUIRE(cluster.WaitForBodies(node, 1));
    CHECK(NameOf(cluster.Bodies(node).at(0)) == "mawk");
  }
  REQUIRE(job.MoveTo("n1"));
  CHECK(NameOf(job.CommandPid()) == "mawk");
}

TEST_CASE(
    "a job is listed, migrated and killed from a node other than its home",
    "[sample]") {
  Cluster cluster(3);
  Job job(cluster, {}, {"mawk", "BEGIN {for (;;) s += 1}"});
  REQUIRE(job.CommandPid() > 0);
  const std::string pid = std::to_string(job.CommandPid());
  const std::string name = pid + "@n1";

  // n2 has no jobs of its own.
  CHECK_FALSE(Has(OnNode(cluster, "n2", {"ps"}).out, pid));
  auto all = OnNode(cluster, "n2", {"ps", "--all"});
  CHECK(Describe(all.status) == "exit 0");
  CHECK(Has(all.out, name));
  CHECK(Has(OnNode(cluster, "n2", {"jobs", "--all"}).out, "@n1"));

  auto moved = OnNode(cluster, "n2", {"migrate", name, "n3"});
  CHECK(Has(moved.out, "process " + name + " is on n3"));
  CHECK(cluster.SeenComputing("n3"));
  // Once, though two nodes know it.
  const std::string listed = OnNode(cluster, "n2", {"ps", "--all"}).out;
  CHECK(Has(listed, name));
  CHECK(listed.find(pid) == listed.rfind(pid));
  CHECK(Has(OnNode(cluster, "n3", {"why", name}).out, "moved n1 -> n3"));
  CHECK(OnNode(cluster, "n2", {"where", name}).out == "n3\n");

  CHECK(Describe(OnNode(cluster, "n2", {"home", name}).status) == "exit 0");
  CHECK(cluster.WaitForBodies("n3", 0, 5s));
  auto killed = OnNode(cluster, "n3", {"kill", "-INT", name});
  CHECK(Describe(killed.status) == "exit 0");
  CHECK(Describe(job.front().Wait(10s)) == "signal 2");
}

TEST_CASE("an unknown process or node is reported", "[sample]") {
  Cluster cluster;
  auto stranger = OnNode(cluster, "n2", {"kill", "1@n1"});
  CHECK(Describe(stranger.status) == "exit 1");
  CHECK(Has(stranger.err, "process 1 does not belong to a job on this node"));
  auto nowhere = cluster.Ssictl({"home", "1@n9"});
  CHECK(Describe(nowhere.status) == "exit 1");
  CHECK(Has(nowhere.err, "no node n9 in this cluster"));
  CHECK(Describe(cluster.Ssictl({"home", "x@n1"}).status) == "exit 2");
  CHECK(Describe(cluster.Ssictl({"kill", "-s", "NONE", "1"}).status) ==
        "exit 2");
}

TEST_CASE("a batch reports its progress", "[sample]") {
  Cluster cluster;
  TemporaryDirectory directory;
  const std::string lines = directory.path() + "/lines";
  std::ofstream(lines) << "true\nfalse\nsleep 1000\nsleep 1000\n";
  Spawn spawn =
      cluster.Ours({std::string(SSI_BIN_DIR) + "/ssirun", "-S", "2", lines});
  Child batch(spawn);
  CHECK(Eventually(
      [&] {
        const auto jobs =
            OnNode(cluster, "n2", {"jobs", "--all", "--json"}).out;
        return Has(jobs, R"("lines": "4")") && Has(jobs, R"("done": "1")") &&
               Has(jobs, R"("failed": "1")") && Has(jobs, R"("running": "2")");
      },
      20s));
  batch.Kill(SIGTERM);
  (void)batch.Wait(10s);
  CHECK_FALSE(Has(OnNode(cluster, "n2", {"jobs", "--all"}).out, "BATCH"));
}

}  // namespace
}  // namespace ssi::test
