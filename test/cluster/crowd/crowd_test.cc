// Many processes away, under a login node's limits. The cases are functions of
// crowd.py.
#include <sys/resource.h>
#include <unistd.h>

#include <string>

#include <catch2/catch.hpp>

#include "support/cluster.h"

namespace ssi::test {
namespace {

using Catch::Matches;

enum class Runs { kAsJob, kOutside };

// Returns the standard error.
std::string RunCrowd(const std::vector<std::string>& arguments,
                     Runs runs = Runs::kAsJob) {
  const rlimit files{1024, 4096};
  if (::setrlimit(RLIMIT_NOFILE, &files) != 0) {
    SkipTest("needs 4,096 open files");
  }
  const Cluster cluster(3);
  const TemporaryDirectory directory;
  std::vector<std::string> command = {
      "python3", std::string(SSI_SOURCE_DIR) + "/test/cluster/crowd/crowd.py",
      SSI_BIN_DIR};
  command.insert(command.end(), arguments.begin(), arguments.end());
  if (runs == Runs::kAsJob) {
    command.insert(command.begin(), std::string(SSI_BIN_DIR) + "/ssirun");
  }
  Spawn spawn = cluster.Ours(command);
  spawn.directory = directory.path();
  const Output output = RunToEnd(spawn, std::chrono::seconds(360));
  INFO(output.out << output.err);
  REQUIRE(Describe(output.status) == "exit 0");
  return output.err;
}

TEST_CASE("a burst of programs leaves and returns", "[sample]") {
  CHECK_THAT(RunCrowd({"burst", "100"}), Matches(""));
}

TEST_CASE("two thousand distinct programs are away") {
  CHECK_THAT(RunCrowd({"burst", "2000"}), Matches(""));
}

TEST_CASE("home's costs do not grow with the crowd") {
  RunCrowd({"costs", GENERATE("threads", "processes")});
}

TEST_CASE("a process that does not stop delays no guest", "[sample]") {
  RunCrowd({"stuck_freeze"});
}

TEST_CASE("the limit of open files is named once", "[sample]") {
  CHECK_THAT(RunCrowd({"limit", "files"}),
             Matches(".*stay at home.*ulimit -Hn.*\n"));
}

TEST_CASE("the limit of processes is named once", "[sample]") {
  if (::geteuid() == 0) {
    SkipTest("root has no limit of processes");
  }
  CHECK_THAT(RunCrowd({"limit", "threads"}),
             Matches(".*stay at home.*ulimit -u.*\n"));
}

TEST_CASE("more jobs than inotify instances are away") {
  if (std::stoi(ReadAllOf("/proc/sys/fs/inotify/max_user_instances")) > 2048) {
    SkipTest("too many inotify instances to use up");
  }
  CHECK_THAT(RunCrowd({"many_jobs"}, Runs::kOutside),
             Matches(".*stay at home.*max_user_instances.*\n"));
}

}  // namespace
}  // namespace ssi::test
