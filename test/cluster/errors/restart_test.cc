// A daemon dies or is stopped and another one replaces it, while a job runs.
#include <signal.h>

#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "cluster/errors/errors_support.h"
#include "cluster/errors/extra_node.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

ExtraNode::Plan NewHome(const Cluster& cluster, const std::string& name) {
  ExtraNode::Plan plan;
  plan.name = name;
  plan.options = {"--no-balance"};
  plan.join = "n2";
  plan.runtime_dir = cluster.runtime_dir();
  return plan;
}

// Counts, and ends when there is a file `over`.
const CommandLine kCounting = {
    "perl", "-e",
    "$| = 1; while (!-e 'over') {$n++ for 1 .. 100000} print \"over\\n\""};

void CheckKnown(const Cluster& cluster, Job& job, const std::string& home) {
  std::string pid = std::to_string(job.CommandPid());
  REQUIRE(Eventually(
      [&] {
        return cluster.Ssictl({"ps"}).out.find("\n" + pid + " ") !=
               std::string::npos;
      },
      20s));
  auto where = cluster.Ssictl({"where", pid});
  CHECK(where.out == "n2\n");
  CHECK_THAT(cluster.Ssictl({"why", pid}).out, Contains("moved n1 -> n2"));
  CHECK(Describe(cluster.Ssictl({"home", pid}).status) == "exit 0");
  CHECK(cluster.Ssictl({"where", pid}).out == home + "\n");
  CHECK(cluster.WaitForBodies("n2", 0));
  auto moved = cluster.Ssictl({"migrate", pid, "n2"});
  INFO(moved.err);
  CHECK(Describe(moved.status) == "exit 0");
  CHECK(cluster.SeenComputing("n2"));
}

void CheckRestart(const std::string& name, bool remove_directory) {
  Cluster cluster;
  Spawn spawn;
  spawn.directory = cluster.directory();
  spawn.out = cluster.directory() + "/out";
  spawn.err = cluster.directory() + "/err";
  Job job(cluster, {"--on", "n2"}, kCounting, spawn);
  REQUIRE(job.CommandPid() > 0);
  REQUIRE(cluster.SeenComputing("n2"));
  ::kill(cluster.daemon("n1"), SIGKILL);
  REQUIRE(Eventually([&] { return StateOf(cluster.daemon("n1")) == '-'; }, 5s));
  if (remove_directory) {
    // The key of the test's cluster is in there, too.
    for (const auto& entry :
         std::filesystem::directory_iterator(cluster.runtime_dir())) {
      if (entry.path().filename() != "local") {
        std::filesystem::remove_all(entry.path());
      }
    }
  }
  {
    ExtraNode home(cluster, NewHome(cluster, name));
    home.AwaitUp();
    CheckKnown(cluster, job, name);
    std::ofstream(cluster.directory() + "/over") << "";
    CHECK(Describe(job.front().Wait(20s)) == "exit 0");
    CHECK(ReadAllOf(spawn.out) == "over\n");
    CHECK(ReadAllOf(spawn.err).empty());
    CHECK(cluster.WaitForBodies("n2", 0));
  }
}

TEST_CASE("a new daemon knows the jobs that run", "[sample][errors]") {
  CheckRestart("n1", false);
}

TEST_CASE("a new daemon knows the running jobs after its directory was removed",
          "[errors]") {
  CheckRestart("n1", true);
}

// Home keeps its session with a node for a while after the last process has
// left. The node's new daemon has another port and does not know that session.
TEST_CASE("a process migrates to a node that has just been restarted",
          "[sample][errors]") {
  const Cluster cluster(1);
  Spawn spawn;
  spawn.directory = cluster.directory();
  spawn.out = cluster.directory() + "/out";
  Job job(cluster, {}, kCounting, spawn);
  REQUIRE(job.CommandPid() > 0);
  for (int start = 0; start < 3; ++start) {
    const ExtraNode node(cluster, {});
    node.AwaitUp();
    const bool has_moved = job.MoveTo("n2");
    INFO(job.last_refusal());
    REQUIRE(has_moved);
    CHECK(Cluster::BodiesBelow(node.pid()).size() == 1);
    REQUIRE(job.MoveTo("n1"));
  }
  std::ofstream(cluster.directory() + "/over") << "";
  CHECK(Describe(job.front().Wait(20s)) == "exit 0");
  CHECK(ReadAllOf(spawn.out) == "over\n");
}

}  // namespace
}  // namespace ssi::test
