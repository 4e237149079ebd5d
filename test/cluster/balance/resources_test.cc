// A node's owner comes first, and its memory is not exceeded.
#include <signal.h>

#include <algorithm>

#include <catch2/catch.hpp>

#include "cluster/balance/loops.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

// A program of the owner of node 2.
Child OwnersLoop() {
  Spawn spawn;
  spawn.command = {"sh", "-c", "while :; do :; done"};
  spawn.cpus = {Cluster::AllCpus().back()};
  return Child(spawn);
}

TEST_CASE("guests leave a node that its owner needs within five seconds") {
  Cluster cluster(2, {"--balance", "--owner", "leave"});
  Child job(TwoLoops(cluster, 100'000'000'000, Ssirun()));
  std::string away;
  REQUIRE(Eventually([&] { return !(away = OneAway(cluster)).empty(); }, 15s));
  {
    Child owner = OwnersLoop();
    CHECK(cluster.WaitForBodies("n2", 0, 5s));
    CHECK_THAT(cluster.Ssictl({"why", "-v", away}).out,
               Contains("n2: its owner needs it"));
    // By hand neither.
    CHECK_THAT(cluster.Ssictl({"migrate", away, "n2"}).err,
               Contains("its owner needs it"));
  }
  REQUIRE(Describe(cluster.Ssictl({"unlock", away}).status) == "exit 0");
  CHECK(Eventually([&] { return !OneAway(cluster).empty(); }, 30s));
  job.Kill(SIGTERM);
  CHECK(job.Wait(20s));
}

TEST_CASE("guests can be suspended while the owner needs the node") {
  Cluster cluster(2, {"--owner", "freeze"});
  Job job(cluster, {"--on", "n2"}, {"sh", "-c", "while :; do :; done"});
  REQUIRE(cluster.SeenComputing("n2"));
  pid_t body = cluster.Bodies("n2").at(0);
  {
    Child owner = OwnersLoop();
    CHECK(Eventually([&] { return StateOf(body) == 't'; }, 10s));
  }
  CHECK(Eventually([&] { return StateOf(body) == 'R'; }, 20s));
  CHECK(cluster.SeenComputing("n2"));
  {
    Child owner = OwnersLoop();
    CHECK(Eventually([&] { return StateOf(body) == 't'; }, 10s));
    job.front().Kill(SIGTERM);
    CHECK(Describe(job.front().Wait(10s)) == "signal 15");
  }
}

// Gets `mib` MiB at some 20 a second, says so, and keeps them until its input
// ends.
std::string Growing(int mib) {
  return "mawk 'BEGIN {s = \"x\"; while (length(s) < 1048576) s = s s; "
         "while (n < " +
         std::to_string(mib) +
         ") {a[n++] = s n; for (i = 0; i < 1500000; i++) x += i} "
         "print \"all\"; fflush()} END {}'";
}

// Of n1, as `ssictl nodes --json` says first.
double FreeOfHome(const Cluster& cluster) {
  std::string nodes = cluster.Ssictl({"nodes", "--json"}).out;
  std::string field = "\"memory_free\": \"";
  auto at = nodes.find(field);
  return at == std::string::npos ? 0
                                 : std::stod(nodes.substr(at + field.size()));
}

TEST_CASE("a growing process leaves its node before memory runs out") {
  constexpr double kSize = 256 << 20;
  Cluster cluster(2, {"--balance", "--memory", "256M"});
  // Node 2 has no CPU to offer, only memory.
  const std::vector<std::string> loop = {"sh", "-c", "while :; do :; done"};
  Job busy(cluster, {"--on", "n2"}, loop);
  Job busier(cluster, {"--on", "n2"}, loop);
  REQUIRE(cluster.WaitForBodies("n2", 2, 15s));

  Spawn spawn = cluster.Ours({std::string(SSI_BIN_DIR) + "/ssirun", "-v"});
  spawn.err = cluster.directory() + "/err";
  spawn.command.insert(spawn.command.end(), {"sh", "-c",
                                             "(sleep 1000 | " + Growing(110) +
                                                 " >a) & (sleep 1000 | " +
                                                 Growing(180) + " >b) & wait"});
  Child job(spawn);
  double least = kSize;
  CHECK(Eventually(
      [&] {
        least = std::min(least, FreeOfHome(cluster));
        return ReadAllOf(cluster.directory() + "/a") == "all\n" &&
               ReadAllOf(cluster.directory() + "/b") == "all\n";
      },
      2min));
  CHECK(least > 0);
  CHECK_THAT(ReadAllOf(spawn.err), Contains("n1 is short of memory"));
}

TEST_CASE("a node takes no more guests than it may") {
  Cluster cluster(2, {"--ssid-option=--max-guests", "--ssid-option=1"});
  Job first(cluster, {"--on", "n2"}, {"sh", "-c", "while :; do :; done"});
  REQUIRE(cluster.SeenComputing("n2"));
  Job second(cluster, {}, {"sh", "-c", "while :; do :; done"});
  REQUIRE(second.CommandPid() > 0);
  CHECK_FALSE(second.MoveTo("n2"));
  CHECK_THAT(second.last_refusal(),
             Contains("n2 has reached its limit of 1 guests"));
}

}  // namespace
}  // namespace ssi::test
