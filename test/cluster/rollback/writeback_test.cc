// Tests checkpoints after the loss of a node whose guests have already left,
// but whose page cache may still hold what they wrote to a cluster file system.
#include <signal.h>

#include <fstream>

#include <catch2/catch.hpp>

#include "support/cluster.h"
#include "support/criu.h"
#include "support/environment.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

TEST_CASE("no checkpoint follows a node's failure before its writeback") {
  (void)CriuOrSkip();
  // A stopped supervisor is as silent as a dead machine. The kernel of a killed
  // one closes the connection.
  const int signal = GENERATE(SIGSTOP, SIGKILL);
  const Environment probe("SSI_PROBE", "-local_disks");
  const TemporaryDirectory shared;
  const Cluster cluster(2, {"--shared", shared.path(), "--grace", "5"});
  Spawn spawn;
  spawn.directory = shared.path();
  spawn.out = spawn.err = cluster.directory() + "/out";
  Job job(
      cluster,
      {"--on", "n2", "--checkpoint", cluster.directory() + "/saved", "--every",
       "0"},
      {"perl", "-e", "open F, '>data'; syswrite F, 1; sleep 1 until -e 'end'"},
      spawn);
  REQUIRE(Eventually([&] { return ReadAllOf(shared.path() + "/data") == "1"; },
                     20s));
  REQUIRE(cluster.WaitForBodies("n2", 1));
  pid_t supervisor = cluster.Bodies("n2").at(0);
  while (ParentOf(supervisor) != cluster.daemon("n2")) {
    supervisor = ParentOf(supervisor);
  }
  const std::string front = std::to_string(job.front().pid());
  REQUIRE(cluster.Ssictl({"migrate", front, "n1"}).err == "");
  REQUIRE(cluster.WaitForBodies("n2", 0));
  ::kill(supervisor, signal);

  const auto refusal = [&] {
    return cluster.Ssictl({"checkpoint", front}).err;
  };
  if (signal == SIGSTOP) {
    CHECK_THAT(refusal(), Catch::Contains("written back"));
    ::kill(supervisor, SIGKILL);
    CHECK_THAT(refusal(), Catch::Contains("written back"));
  } else {
    CHECK(Eventually([&] { return refusal().empty(); }, 20s));
  }
  std::ofstream(shared.path() + "/end").close();
  CHECK(job.front().Wait(20s));
}

}  // namespace
}  // namespace ssi::test
