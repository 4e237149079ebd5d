// Tests ssirun --home-clock on a node with a different CLOCK_REALTIME. No
// namespace can shift that clock, so the node simulates an offset
// (SSI_REALTIME_AHEAD).
#include <sys/stat.h>

#include <catch2/catch.hpp>

#include "cluster/errors/errors_support.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

std::string Guest() {
  return std::string(SSI_GUEST_DIR) + "/home_clock";
}

Spawn In(const Cluster& cluster, const std::string& name) {
  Spawn spawn;
  spawn.directory = cluster.directory() + "/" + name;
  REQUIRE(::mkdir(spawn.directory.c_str(), 0700) == 0);
  return spawn;
}

TEST_CASE("the time of day is home's with --home-clock") {
  Environment ahead("SSI_LOCAL_REALTIME_AHEAD", "3600");
  Cluster cluster(3);
  {
    // Every way to ask for it shows the node's: none is forgotten in the next
    // one.
    Job job(cluster, {"--on", "n2"}, {Guest(), "0.5", "3600"},
            In(cluster, "without"));
    CHECK(Describe(job.front().Wait(60s)) == "exit 0");
  }
  {
    Job job(cluster, {"--home-clock", "--on", "n2"}, {Guest(), "3"},
            In(cluster, "with"));
    CHECK(cluster.SeenComputing("n2"));
    CHECK(Describe(job.front().Wait(60s)) == "exit 0");
  }
  Job job(cluster, {"--home-clock"}, {Guest(), "4"}, In(cluster, "hopping"));
  REQUIRE(job.CommandPid() > 0);
  int moves = 0;
  for (int i = 0; job.CommandRuns(); ++i) {
    const char* const kNodes[] = {"n2", "n3", "n1"};
    moves += job.MoveTo(kNodes[i % 3]) ? 1 : 0;
    (void)job.front().Wait(100ms);
  }
  CHECK(Describe(job.front().Wait(60s)) == "exit 0");
  CHECK(moves >= 5);
}

// make compares the stamps of files with the time of day.
TEST_CASE("make with --home-clock sees no clock skew", "[sample]") {
  Environment ahead("SSI_LOCAL_REALTIME_AHEAD", "-3600");
  Cluster cluster;
  Spawn spawn = In(cluster, "make");
  Spawn prepare = spawn;
  prepare.command = {"sh", "-c",
                     "printf 'all: made\\nmade: source; cp source made\\n' "
                     ">Makefile; echo x >source; echo x >made"};
  REQUIRE(RunToEnd(prepare).status == 0);
  const CommandLine make = {"make", "-C", spawn.directory};
  auto without = RunOn(cluster, "n2", make);
  INFO(without.out << without.err);
  CHECK(without.err.find("in the future") != std::string::npos);
  auto with = RunOn(cluster, "n2", make, {"--home-clock"});
  INFO(with.out << with.err);
  CHECK(with.status == 0);
  CHECK(with.out.find("Nothing to be done") != std::string::npos);
  CHECK(with.err.find("in the future") == std::string::npos);
  CHECK(with.err.find("skew") == std::string::npos);
}

}  // namespace
}  // namespace ssi::test
