// ssirun inside ssirun: one job.
#include <fstream>

#include <catch2/catch.hpp>

#include "support/cluster.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

std::string Nested(const std::string& options, const std::string& command) {
  return std::string(SSI_BIN_DIR) + "/ssirun " + options + " " + command;
}

TEST_CASE("ssirun inside a job adds nothing between caller and command",
          "[sample]") {
  const Cluster cluster;
  for (const char* options : {"", "--", "--home"}) {
    // $$ is the shell; its child is the command itself, not a front of it.
    Spawn spawn = cluster.Ours(
        {std::string(SSI_BIN_DIR) + "/ssirun", "sh", "-c",
         Nested(options, "sh -c 'echo $PPID; exit 7'") + "; echo $? $$"});
    auto run = RunToEnd(spawn);
    INFO(options << ": " << run.out << run.err);
    const std::string parent = run.out.substr(0, run.out.find('\n'));
    CHECK(run.out == parent + "\n7 " + parent + "\n");
  }
}

TEST_CASE("ssirun --on inside a job begins the command there", "[sample]") {
  const Cluster cluster;
  Spawn spawn;
  spawn.out = cluster.directory() + "/out";
  Job job(cluster, {},
          {"sh", "-c",
           Nested("--on n2",
                  "mawk 'BEGIN {while ((getline line < \"seen\") < 0) "
                  "for (i = 0; i < 1000000; ++i) s += i; exit 3}'") +
               "; echo $?"},
          spawn);
  CHECK(cluster.SeenComputing("n2"));
  // One job, with the shell and the command.
  const std::string jobs = cluster.Ssictl({"jobs", "--json"}).out;
  CHECK(jobs.find("\"job\"") == jobs.rfind("\"job\""));
  std::ofstream(cluster.directory() + "/seen") << "\n";
  CHECK(Describe(job.front().Wait(20s)) == "exit 0");
  CHECK(ReadAllOf(spawn.out) == "3\n");
}

TEST_CASE("a nested ssirun reports a refused start like a top-level one",
          "[sample]") {
  const Cluster cluster;
  for (const std::string options : {"--on nowhere true", "--on n2 nothing"}) {
    Spawn outside = cluster.Ours({"sh", "-c", Nested(options, "")});
    Spawn inside = outside;
    inside.command.insert(inside.command.begin(),
                          std::string(SSI_BIN_DIR) + "/ssirun");
    auto expected = RunToEnd(outside);
    auto run = RunToEnd(inside);
    CHECK(Describe(run.status) == Describe(expected.status));
    CHECK(run.err == expected.err);
  }
}

}  // namespace
}  // namespace ssi::test
