// Tests checkpoint replicas on other nodes, and restarting from them.
#include <signal.h>

#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "support/cluster.h"
#include "support/criu.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

constexpr auto kLimit = 30s;

// Adds up until there is a file "go", and tells the sum of all in a file that
// it has had open since its start.
constexpr const char* kProgram =
    R"(my ($n, $sum) = (0, 0); $| = 1;
       open(my $out, ">", "sum") or die; chmod(0640, "sum"); print "begun\n";
       until (-e "../go" && $n >= 50) { $n++; $sum += $n if $n <= 50;
         select(undef, undef, undef, 0.01) }
       print $out "$sum\n"; exit 6)";

// ssictl of another node of the cluster.
Output OnNode(const Cluster& cluster, const std::string& node,
              std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), std::string(SSI_BIN_DIR) + "/ssictl");
  Spawn spawn = cluster.Ours(std::move(arguments));
  spawn.environment["SSI_CONTROL"] =
      cluster.runtime_dir() + "/local/" + node + "/control";
  return RunToEnd(spawn);
}

TEST_CASE("a job restarts from a checkpoint replica on another node",
          "[sample]") {
  (void)CriuOrSkip();
  Cluster cluster(3);
  const std::string work = cluster.directory() + "/work";
  std::filesystem::create_directory(work);
  Spawn spawn = cluster.Ours({std::string(SSI_BIN_DIR) + "/ssirun",
                              "--checkpoint", "../saved", "--every", "0",
                              "--replicas", "2", "perl", "-e", kProgram});
  spawn.directory = work;
  spawn.out = cluster.directory() + "/out";
  spawn.err = cluster.directory() + "/err";
  std::optional<Child> job(spawn);
  INFO(ReadAllOf(spawn.err));
  REQUIRE(
      Eventually([&] { return ReadAllOf(spawn.out) == "begun\n"; }, kLimit));
  Output saved = cluster.Ssictl({"checkpoint", std::to_string(job->pid())});
  INFO(saved.err);
  REQUIRE(Describe(saved.status) == "exit 0");
  REQUIRE(Eventually(
      [&] {
        const std::string jobs = cluster.Ssictl({"jobs"}).out;
        return jobs.find("also on n") != std::string::npos &&
               jobs.find("n2") != std::string::npos &&
               jobs.find("n3") != std::string::npos;
      },
      kLimit));

  // Home is lost, with the job and its directories.
  job->Kill(SIGKILL);
  job.reset();
  ::kill(cluster.daemon("n1"), SIGKILL);
  std::filesystem::remove_all(cluster.directory() + "/saved");
  std::filesystem::remove_all(work);
  std::string told;
  REQUIRE(Eventually(
      [&] {
        told = OnNode(cluster, "n2", {"jobs"}).out;
        return told.find("n1 is down") != std::string::npos;
      },
      kLimit));
  const auto at = told.find("ssirun --restart ") + 17;
  const std::string directory = told.substr(at, told.find('`', at) - at);
  INFO(told);
  REQUIRE(std::filesystem::exists(directory));

  std::ofstream(cluster.directory() + "/go") << "\n";
  Spawn again = cluster.Ours({std::string(SSI_BIN_DIR) + "/ssirun", "--restart",
                              directory, "--rollback"});
  again.environment["SSI_CONTROL"] = "/none";
  Output done = RunToEnd(again, kLimit);
  INFO(done.err);
  CHECK(Describe(done.status) == "exit 6");
  CHECK(ReadAllOf(work + "/sum") == "1275\n");
  CHECK(std::filesystem::status(work + "/sum").permissions() ==
        std::filesystem::perms{0640});
}

}  // namespace
}  // namespace ssi::test
