// Tests processes in other namespaces than ssirun's. They stay at home if the
// namespace affects their pids or clocks, and otherwise run correctly on a
// remote node.
#include <unistd.h>

#include <fstream>

#include <catch2/catch.hpp>

#include "support/cluster.h"
#include "support/skipped.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

using Words = std::vector<std::string>;

// Skips the rest of the case where this machine does not make such namespaces.
bool Makes(const Words& options) {
  Spawn spawn;
  spawn.command = {"unshare"};
  spawn.command.insert(spawn.command.end(), options.begin(), options.end());
  spawn.command.emplace_back("true");
  bool makes = Describe(RunToEnd(spawn).status) == "exit 0";
  if (!makes) {
    test::MarkSkipped("no `unshare " + options[0] + "` here");
  }
  return makes;
}

// The shell that computes in namespaces that `unshare` with `options` made,
// where it first does `first`: it says its host name when the file "go" is
// there.
class Enclosed {
 public:
  explicit Enclosed(const Cluster& cluster, const Words& options,
                    const std::string& first = "")
      : cluster_(cluster),
        job_(cluster, {}, Command(options, first), Out(cluster)) {
    REQUIRE(Eventually([this] { return Find() > 0; }, 10s));
  }
  // What `ssictl migrate` said, empty where it was moved.
  std::string Migrate() {
    auto moved = cluster_.Ssictl({"migrate", std::to_string(Find()), "n2"});
    return Describe(moved.status) == "exit 0" ? "" : moved.err;
  }
  std::string Finish() {
    std::ofstream(cluster_.directory() + "/go") << "";
    CHECK(Describe(job_.front().Wait(10s)) == "exit 0");
    return ReadAllOf(cluster_.directory() + "/out");
  }

 private:
  static Words Command(const Words& options, const std::string& first) {
    Words command = {"unshare"};
    command.insert(command.end(), options.begin(), options.end());
    command.insert(
        command.end(),
        {"sh", "-c",
         first + ": >ready;"
                 "until test -e go; do i=0;"
                 "  while test $i -lt 5000; do i=$((i + 1)); done; done;"
                 "uname -n"});
    return command;
  }
  static Spawn Out(const Cluster& cluster) {
    Spawn spawn;
    spawn.out = cluster.directory() + "/out";
    return spawn;
  }
  pid_t Find() {
    if (::access((cluster_.directory() + "/ready").c_str(), F_OK) == 0) {
      for (pid_t pid : DescendantsOf(job_.front().pid())) {
        if (NameOf(pid) == "sh") {
          return pid;
        }
      }
    }
    return 0;
  }

  const Cluster& cluster_;
  Job job_;
};

TEST_CASE("a program in a pid namespace stays at home, and says why",
          "[sample]") {
  if (!Makes({"-U"})) {
    return;
  }
  Cluster cluster;
  Enclosed program(cluster, {"-U", "--pid", "--fork"});
  CHECK_THAT(program.Migrate(), Contains("pid namespace of its own"));
  CHECK(cluster.Bodies("n2").empty());
  program.Finish();
}

TEST_CASE("which namespaces keep a program of root's at home", "[sample]") {
  if (::geteuid() != 0) {
    SkipTest("only root makes namespaces without a user namespace");
  }
  struct Kind {
    Words options;
    std::string reason;  // empty: it moves
  };
  auto kind =
      GENERATE(Kind{{"--pid", "--fork"}, "pid namespace of its own"},
               Kind{{"--time", "--fork", "--monotonic", "1000"},
                    "time namespace of its own"},
               Kind{{"--uts", "--mount", "--net", "--ipc", "--cgroup"}, ""});
  if (!Makes(kind.options)) {
    return;
  }
  Cluster cluster;
  // Only where the name is its own.
  Enclosed program(cluster, kind.options,
                   kind.reason.empty() ? "hostname enclosed;" : "");
  INFO(kind.options[0]);
  if (kind.reason.empty()) {
    CHECK(program.Migrate().empty());
    CHECK(cluster.SeenComputing("n2"));
    CHECK(program.Finish() == "enclosed\n");
  } else {
    CHECK_THAT(program.Migrate(), Contains(kind.reason));
    CHECK(cluster.Bodies("n2").empty());
    program.Finish();
  }
}

TEST_CASE("a remote program that creates namespaces continues in them at home",
          "[sample]") {
  if (!Makes({"-U"})) {
    return;
  }
  Cluster cluster;
  Spawn spawn;
  spawn.out = cluster.directory() + "/out";
  spawn.err = cluster.directory() + "/err";
  Job job(cluster, {"--on", "n2"},
          {std::string(SSI_GUEST_DIR) + "/namespaces", "go"}, spawn);
  CHECK(Eventually([&] { return ReadAllOf(spawn.out) == "in it\n"; }, 20s));
  CHECK(cluster.WaitForBodies("n2", 0));
  // That it has been away, and what it came home for and stays for.
  auto why = cluster.Ssictl({"why", std::to_string(job.CommandPid())});
  CHECK_THAT(why.out, Contains("unshare"));
  CHECK_THAT(why.out, Contains("pid namespace of its own"));
  std::ofstream(cluster.directory() + "/go") << "";
  CHECK(Describe(job.front().Wait(20s)) == "exit 0");
  CHECK(ReadAllOf(spawn.out) == "in it\nPASS\n");
  CHECK(ReadAllOf(spawn.err).empty());
}

}  // namespace
}  // namespace ssi::test
