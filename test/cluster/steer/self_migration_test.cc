// Tests programs that request their own migration.
#include <signal.h>

#include <fstream>

#include <catch2/catch.hpp>

#include "support/cluster.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

// Runs `command` as a job, which computes until it finds the file "seen": that
// comes when it has been seen to compute on n2.
std::string OutputOfMoving(const Cluster& cluster,
                           std::vector<std::string> command) {
  Spawn spawn;
  spawn.out = cluster.directory() + "/out";
  Job job(cluster, {}, std::move(command), spawn);
  CHECK(cluster.SeenComputing("n2"));
  std::ofstream(cluster.directory() + "/seen") << "";
  CHECK(Describe(job.front().Wait(20s)) == "exit 0");
  CHECK(cluster.WaitForBodies("n2", 0));
  return ReadAllOf(spawn.out);
}

TEST_CASE("a program migrates itself with libssi", "[sample]") {
  Cluster cluster;
  CHECK(OutputOfMoving(cluster,
                       {std::string(SSI_GUEST_DIR) + "/steers_itself", "n2"}) ==
        "on n1\n"
        "migrate: done\n"
        "on n2\n"
        "again: done\n"
        "lock: done\n"
        "unlock: done\n"
        "nowhere: No such file or directory\n"
        "parent: No such process\n"
        "small: Numerical result out of range\n"
        "home: done\n"
        "on n1\n");
}

const std::string kPlacer = std::string(SSI_GUEST_DIR) + "/places_others";

TEST_CASE("a program has its child continue on another node", "[sample]") {
  Cluster cluster;
  CHECK(OutputOfMoving(cluster, {kPlacer, "n2", "fork"}) ==
        "nowhere: No such file or directory\n"
        "left: No child processes\n"
        "the child on n2\n"
        "it ended with 4\n"
        "the parent on n1\n");
}

TEST_CASE("a program executes another one on another node", "[sample]") {
  Cluster cluster;
  Spawn spawn;
  spawn.out = cluster.directory() + "/out";
  Job job(cluster, {}, {kPlacer, "n2", "exec"}, spawn);
  CHECK(cluster.SeenComputing("n2"));
  std::ofstream(cluster.directory() + "/seen") << "";
  CHECK(Describe(job.front().Wait(20s)) == "exit 5");
  CHECK(ReadAllOf(spawn.out) ==
        "exec: No such file or directory\n"
        "still on n1\n"
        "the new program on n2\n");
}

TEST_CASE("a shell migrates itself with ssictl", "[sample]") {
  Cluster cluster;
  std::string ssictl = std::string(SSI_BIN_DIR) + "/ssictl";
  std::string script =
      "s=" + ssictl +
      "; $s where; $s migrate self n2 >/dev/null || exit 1; $s where self;"
      "while ! test -e seen; do i=0;"
      "  while test $i -lt 20000; do i=$((i + 1)); done; done;"
      "$s lock self && $s home self >/dev/null; $s where $$";
  CHECK(OutputOfMoving(cluster, {"sh", "-c", script}) == "n1\nn2\nn1\n");
}

TEST_CASE("a remote program is notified when a third node leaves", "[sample]") {
  Cluster cluster(3);
  Spawn spawn;
  spawn.out = cluster.directory() + "/out";
  Job job(cluster, {"--on", "n3"},
          {std::string(SSI_GUEST_DIR) + "/hears_events", "n2"}, spawn);
  CHECK(Eventually([&] { return !ReadAllOf(spawn.out).empty(); }, 10s));
  ::kill(cluster.daemon("n2"), SIGTERM);
  CHECK(Describe(job.front().Wait(20s)) == "exit 0");
  CHECK(ReadAllOf(spawn.out).ends_with("leaving\ndown\n"));
}

TEST_CASE("without a cluster a program is told so") {
  TemporaryDirectory directory;
  Spawn spawn;
  spawn.command = {std::string(SSI_GUEST_DIR) + "/steers_itself", "n2"};
  spawn.directory = directory.path();
  spawn.environment = {{"SSI_RUNTIME_DIR", directory.path()}};
  std::ofstream(directory.path() + "/seen") << "";
  auto run = RunToEnd(spawn);
  CHECK(
      run.out.starts_with("where: Connection refused\n"
                          "migrate: Connection refused\n"));
}

}  // namespace
}  // namespace ssi::test
