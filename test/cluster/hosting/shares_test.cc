// What a node gives its guests, seen from outside: CPU shares and memory.
#include <unistd.h>

#include <fstream>
#include <sstream>

#include <catch2/catch.hpp>

#include "support/cluster.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

std::string OfProcess(pid_t pid, const std::string& file) {
  return ReadAllOf("/proc/" + std::to_string(pid) + "/" + file);
}

const std::vector<std::string> kLoop = {"sh", "-c", "while :; do :; done"};

TEST_CASE("the guests of a job have a session of their own, with its share",
          "[sample]") {
  const bool is_first = GENERATE(true, false);
  Cluster cluster(2, {"--owner", is_first ? "freeze" : "share"});
  Job first(cluster, {"--on", "n2"}, kLoop);
  REQUIRE(cluster.WaitForBodies("n2", 1));
  Job second(cluster, {"--on", "n2"}, kLoop);
  REQUIRE(cluster.WaitForBodies("n2", 2));
  auto bodies = cluster.Bodies("n2");
  pid_t daemon = cluster.daemon("n2");
  CHECK(::getsid(bodies[0]) != ::getsid(bodies[1]));
  for (pid_t body : bodies) {
    CHECK(::getsid(body) != ::getsid(daemon));
    if (::access("/proc/self/autogroup", W_OK) == 0) {
      CHECK(Eventually(
          [=] {
            return OfProcess(body, "autogroup")
                .ends_with(is_first ? " nice 10\n" : " nice 0\n");
          },
          5s));
      CHECK(OfProcess(body, "autogroup") != OfProcess(daemon, "autogroup"));
    }
  }
}

TEST_CASE("out of memory kills a guest rather than the node", "[sample]") {
  Cluster cluster;
  Job job(cluster, {"--on", "n2"}, kLoop);
  REQUIRE(cluster.WaitForBodies("n2", 1));
  pid_t body = cluster.Bodies("n2").at(0);
  CHECK(OfProcess(body, "oom_score_adj") == "1000\n");
  CHECK(OfProcess(cluster.daemon("n2"), "oom_score_adj") ==
        OfProcess(::getpid(), "oom_score_adj"));
  CHECK(OfProcess(job.CommandPid(), "oom_score_adj") ==
        OfProcess(::getpid(), "oom_score_adj"));
}

// The largest that a process ever was, in bytes (VmHWM).
double LargestOf(pid_t pid) {
  std::istringstream status(OfProcess(pid, "status"));
  std::string word;
  double kib = 0;
  while (status >> word) {
    if (word == "VmHWM:") {
      status >> kib;
    }
  }
  return kib * 1024;
}

TEST_CASE("a guest that outgrows its node continues at home", "[sample]") {
  Cluster cluster(2, {"--ssid-option=--memory", "--ssid-option=60M"});
  Spawn spawn;
  spawn.out = cluster.directory() + "/out";
  spawn.err = cluster.directory() + "/err";
  // Grows as fast as it can once the file "go" is there, to 150 MB.
  Job job(
      cluster, {"--on", "n2"},
      {"perl", "-e",
       "$| = 1; 1 until -e 'go'; $x = 'y' x 1_000_000; push @a, $x . $_ for "
       "1 .. 150; $n += length for @a; print qq($n\\n); "
       "1 until -e 'end'"},
      spawn);
  REQUIRE(cluster.SeenComputing("n2"));
  pid_t body = cluster.Bodies("n2").at(0);
  std::ofstream(cluster.directory() + "/go") << "";
  double largest = 0;
  CHECK(Eventually(
      [&] {
        largest = std::max(largest, LargestOf(body));
        return ReadAllOf(spawn.out) == "150000342\n";
      },
      50s));
  CHECK(largest > 0);
  CHECK(largest < 150e6);  // it has more in the end
  CHECK(cluster.Bodies("n2").empty());
  auto why = cluster.Ssictl({"why", std::to_string(job.CommandPid())});
  CHECK_THAT(why.out, Contains("n2 limits a guest to 60.0 MiB"));
  std::ofstream(cluster.directory() + "/end") << "";
  CHECK(Describe(job.front().Wait(20s)) == "exit 0");
  CHECK(ReadAllOf(spawn.err).empty());
}

}  // namespace
}  // namespace ssi::test
