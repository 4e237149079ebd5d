// Tests the time of day on a node with a different CLOCK_REALTIME. No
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

TEST_CASE("within a second, only --home-clock shows home's time of day") {
  // The latency of home's message brings this below the limit.
  Environment ahead("SSI_LOCAL_REALTIME_AHEAD", "-1");
  Cluster cluster;
  // Every way to ask for it shows the node's: none is forgotten in the others.
  Job without(cluster, {"--on", "n2"}, {Guest(), "0.5", "-1"},
              In(cluster, "without"));
  CHECK(Describe(without.front().Wait(60s)) == "exit 0");
  Job with(cluster, {"--home-clock", "--on", "n2"}, {Guest(), "1"},
           In(cluster, "with"));
  CHECK(cluster.SeenComputing("n2"));
  CHECK(Describe(with.front().Wait(60s)) == "exit 0");
}

TEST_CASE("the time of day is home's where the clocks differ") {
  Environment ahead("SSI_LOCAL_REALTIME_AHEAD", "3600");
  Cluster cluster(3);
  {
    Job job(cluster, {"--on", "n2"}, {Guest(), "3"}, In(cluster, "staying"));
    CHECK(cluster.SeenComputing("n2"));
    CHECK(Describe(job.front().Wait(60s)) == "exit 0");
  }
  Job job(cluster, {}, {Guest(), "4"}, In(cluster, "hopping"));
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
TEST_CASE("make on a node with a wrong clock sees no clock skew", "[sample]") {
  Environment ahead("SSI_LOCAL_REALTIME_AHEAD", "-3600");
  Cluster cluster;
  Spawn spawn = In(cluster, "make");
  Spawn prepare = spawn;
  prepare.command = {"sh", "-c",
                     "printf 'all: made\\nmade: source; cp source made\\n' "
                     ">Makefile; echo x >source; echo x >made"};
  REQUIRE(RunToEnd(prepare).status == 0);
  const CommandLine make = {"make", "-C", spawn.directory};
  const auto run = RunOn(cluster, "n2", make);
  INFO(run.out << run.err);
  CHECK(run.status == 0);
  CHECK(run.out.contains("Nothing to be done"));
  CHECK_FALSE(run.err.contains("in the future"));
  CHECK_FALSE(run.err.contains("skew"));
}

}  // namespace
}  // namespace ssi::test
