// Tests a long migration over a slow link.
#include <sys/stat.h>

#include <fstream>

#include <catch2/catch.hpp>

#include "cluster/channel/behind_proxy.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

TEST_CASE("a large process comes home however long its memory takes",
          "[channel]") {
  BehindProxy nodes;
  Cluster& cluster = nodes.cluster();
  Spawn spawn;
  spawn.in = cluster.directory() + "/in";
  spawn.out = cluster.directory() + "/out";
  REQUIRE(::mkfifo(spawn.in.c_str(), 0600) == 0);
  std::fstream input(spawn.in);
  Job job(cluster, {"--on", "n2"},
          {"perl", "-e",
           "$| = 1; $m = 'x' x 60_000_000; print qq(ready\n); <STDIN>; "
           "print length($m), qq(\n)"},
          spawn);
  REQUIRE(job.CommandPid() > 0);
  REQUIRE(cluster.WaitForBodies("n2", 1));
  REQUIRE(Eventually([&] { return ReadAllOf(spawn.out) == "ready\n"; }, 30s));

  constexpr std::uint64_t kRate = 3'000'000;
  nodes.proxy().Slow(kRate);
  const auto begin = std::chrono::steady_clock::now();
  const std::string pid = std::to_string(job.CommandPid());
  Child home(cluster.Ours({std::string(SSI_BIN_DIR) + "/ssictl", "home", pid}));
  CHECK(Eventually(
      [&] {
        return cluster.Ssictl({"why", pid}).out.find(" transferred") !=
               std::string::npos;
      },
      20s));
  CHECK_THAT(cluster.Ssictl({"ps", "-v"}).out,
             Contains("last: ") && Contains(" transferred"));
  CHECK(Describe(home.Wait(100s)) == "exit 0");
  CHECK(std::chrono::steady_clock::now() - begin > 15s);
  CHECK(cluster.WaitForBodies("n2", 0));
  CHECK_THAT(nodes.Why(job.CommandPid()), !Contains("not moved"));
  input << "go on\n" << std::flush;
  CHECK(Describe(job.front().Wait(20s)) == "exit 0");
  CHECK(ReadAllOf(spawn.out) == "ready\n60000000\n");
}

}  // namespace
}  // namespace ssi::test
