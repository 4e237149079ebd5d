// Tests `ssictl workers` with real daemons and a fake batch system. The cases
// are functions of the script `run`.
#include <unistd.h>

#include <string>

#include <catch2/catch.hpp>

#include "support/child.h"
#include "support/criu.h"

namespace ssi::test {
namespace {

std::string RunCase(const std::string& name, const std::string& argument = "") {
  Spawn spawn;
  spawn.command = {std::string(SSI_SOURCE_DIR) + "/test/cluster/workers/run",
                   SSI_BIN_DIR, name, argument};
  return Describe(Child(spawn).Wait(std::chrono::seconds(200)));
}

TEST_CASE("a pool is added once, paused and removed", "[sample]") {
  CHECK(RunCase("commands") == "exit 0");
}

TEST_CASE("a pool outlives its daemon, and runs in one place", "[sample]") {
  CHECK(RunCase("restart") == "exit 0");
}

TEST_CASE("a submission outlives a daemon that is killed", "[sample]") {
  CHECK(RunCase("killed") == "exit 0");
}

TEST_CASE("tasks run on a worker, and removal waits for them", "[sample]") {
  CHECK(RunCase("tasks", GENERATE("slurm", "pbs")) == "exit 0");
}

TEST_CASE("new pools go to the state directory, and old ones stay",
          "[sample]") {
  CHECK(RunCase("state") == "exit 0");
}

TEST_CASE("status counts a batch's lines, also after it has stopped",
          "[sample]") {
  (void)CriuOrSkip();
  CHECK(RunCase("progress") == "exit 0");
}

TEST_CASE("a worker does not run another user's programs", "[sample]") {
  if (::geteuid() != 0) {
    SkipTest("only root can give a file away");
  }
  CHECK(RunCase("replaced_programs") == "exit 0");
}

TEST_CASE("a short job checks the site", "[sample]") {
  (void)CriuOrSkip();
  CHECK(RunCase("check", "slurm") == "exit 0");
}

TEST_CASE("a short job checks a site with PBS") {
  (void)CriuOrSkip();
  CHECK(RunCase("check", "pbs") == "exit 0");
}

TEST_CASE("home rests while long tasks run on eight workers", "[.][alone]") {
  CHECK(RunCase("rest") == "exit 0");
}

TEST_CASE("a computing process gets a worker") {
  CHECK(RunCase("process") == "exit 0");
}

TEST_CASE("a saved task passes to its worker's successor") {
  (void)CriuOrSkip();
  CHECK(RunCase("handover") == "exit 0");
}

}  // namespace
}  // namespace ssi::test
