// Tests home directories on simulated file systems without flock(2), like
// Lustre and NFS 3.
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "support/cluster.h"
#include "support/criu.h"
#include "support/without_locks.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

// It has worked, and has said once what it lacks.
void CheckGoesOn(const Output& run) {
  INFO(run.out << run.err);
  CHECK(Describe(run.status) == "exit 0");
  const auto first = run.err.find("does not support locks");
  CHECK(first != std::string::npos);
  CHECK(run.err.rfind("does not support locks") == first);
}

TEST_CASE("up and down work without locks", "[up][sample]") {
  const TemporaryDirectory directory;
  std::ofstream(directory.path() + "/nodes")
      << ReadAllOf("/proc/sys/kernel/hostname");
  Spawn spawn;
  // A job that has this machine alone needs no ssh.
  spawn.environment = {{"PBS_JOBID", "7"},
                       {"PBS_NODEFILE", directory.path() + "/nodes"},
                       {"SSI_RUNTIME_DIR", directory.path() + "/run"},
                       {"SSI_KEY", directory.path() + "/key"}};
  for (const char* command : {"up", "up", "down"}) {
    spawn.command = {std::string(SSI_BIN_DIR) + "/ssictl", command};
    CheckGoesOn(WithoutLocks(ENOSYS, [&] { return RunToEnd(spawn); }));
  }
  CHECK_FALSE(std::filesystem::exists(directory.path() + "/run/control"));
}

TEST_CASE("a batch works without locks", "[up][sample]") {
  const Cluster cluster(1);
  const std::string lines = cluster.directory() + "/lines";
  std::ofstream(lines) << "true\ntrue\n";
  CheckGoesOn(WithoutLocks(ENOLCK, [&] {
    return RunToEnd(
        cluster.Ours({std::string(SSI_BIN_DIR) + "/ssirun", "-q", lines}));
  }));
}

// The filter that plays it keeps a job from being saved.
TEST_CASE("a checkpointed job works without locks but cannot run twice",
          "[up][sample]") {
  (void)CriuOrSkip();
  const Cluster cluster(1);
  auto without_locks = [&](std::vector<std::string> words) {
    words.insert(words.begin(), std::string(SSI_BIN_DIR) + "/ssirun");
    return WithoutLocks(ENOSYS, [&] { return RunToEnd(cluster.Ours(words)); });
  };
  const std::string saved = cluster.directory() + "/saved";
  const Output first =
      without_locks({"--checkpoint", saved, "--every", "0", "true"});
  CHECK(Describe(first.status) == "exit 0");
  CHECK(first.err == "");

  Job job(cluster, {"--checkpoint", saved, "--every", "0"},
          {"mawk", "BEGIN {for (;;) s += 1}"});
  const std::string pid = std::to_string(job.front().pid());
  REQUIRE(Eventually(
      [&] {
        return cluster.Ssictl({"checkpoint", pid}).status == 0;
      },
      20s));
  CHECK_THAT(without_locks({"--restart", saved}).err,
             Contains("is already running") && Contains("as process " + pid));
  // One that is killed leaves its TMPDIR for a restart.
  job.front().Kill(SIGTERM);
  CHECK(job.front().Wait(20s));
}

}  // namespace
}  // namespace ssi::test
