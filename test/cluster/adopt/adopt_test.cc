// ssictl with processes that ssirun did not start.
#include <signal.h>
#include <unistd.h>

#include <catch2/catch.hpp>

#include "cluster/adopt/unmanaged_process.h"
#include "cluster/steer/on_node.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

bool LosesSupervisor(const Cluster& cluster) {
  return Eventually([&] { return AdoptersOf(cluster).empty(); }, 30s);
}

TEST_CASE(
    "a running program is adopted and migrated, and its parent sees it exit",
    "[sample]") {
  const Cluster cluster(3);
  const std::string native = NativeEnd(cluster);
  UnmanagedProcess program(cluster);
  CHECK(RowsOf(cluster, program.pid()) == 0);
  REQUIRE(program.GoesTo("n2"));
  CHECK(program.Ssictl("where").out == "n2\n");
  CHECK(RowsOf(cluster, program.pid()) == 1);
  REQUIRE(program.GoesTo("n3"));
  CHECK(ParentOf(program.pid()) == ::getpid());
  CHECK(program.End() == native);
  CHECK(LosesSupervisor(cluster));
  CHECK(cluster.WaitForBodies("n3", 0));
}

TEST_CASE("an adopted program ends by a signal as natively", "[sample]") {
  const Cluster cluster;
  for (const int signal : {SIGTERM, SIGKILL, SIGUSR1}) {
    UnmanagedProcess program(cluster);
    REQUIRE(program.GoesTo("n2"));
    CHECK(cluster
              .Ssictl({"kill", "-" + std::to_string(signal),
                       std::to_string(program.pid())})
              .status == 0);
    CHECK(program.End() == "signal " + std::to_string(signal) + "\n");
    CHECK(cluster.WaitForBodies("n2", 0));
  }
}

TEST_CASE("an adopted process back at home leaves only its history in ssi",
          "[sample]") {
  const Cluster cluster;
  const std::string native = NativeEnd(cluster);
  UnmanagedProcess program(cluster);
  REQUIRE(program.GoesTo("n2"));
  REQUIRE(program.Ssictl("home").status == 0);
  REQUIRE(LosesSupervisor(cluster));
  CHECK(TracerOf(program.pid()) == 0);
  CHECK(program.Ssictl("where").out == "n1\n");
  CHECK(RowsOf(cluster, program.pid()) == 1);
  CHECK_THAT(program.Ssictl("home").out, Contains("is on n1 already"));
  CHECK(AdoptersOf(cluster).empty());

  REQUIRE(program.GoesTo("n2"));
  CHECK_THAT(program.Ssictl("why").out, Contains("away on n2, 3 migrations") &&
                                            Contains("moved n2 -> n1"));
  CHECK(program.End() == native);
}

TEST_CASE("children of an adopted program belong to its process tree",
          "[sample]") {
  const Cluster cluster;
  const std::string native = NativeEnd(cluster);
  UnmanagedProcess script(
      cluster,
      {"dash", "-c", "kill -STOP $$; mawk \"$0\"; exit $?", kSumUntilGo});
  REQUIRE(Eventually([&] { return StateOf(script.pid()) == 'T'; }, 20s));
  REQUIRE(script.Ssictl("unlock").status == 0);
  script.child().Kill(SIGCONT);
  pid_t child = 0;
  REQUIRE(Eventually(
      [&] {
        const auto children = ChildrenOf(script.pid());
        child = children.empty() ? 0 : children[0];
        return NameOf(child) == "mawk";
      },
      20s));
  CHECK(RowsOf(cluster, child) == 1);
  CHECK(AdoptersOf(cluster).empty());
  const std::string name = std::to_string(child);
  // It is listed, so other nodes may name it.
  REQUIRE(OnNode(cluster, "n2", {"migrate", name + "@n1", "n2"}).status == 0);
  CHECK(cluster.SeenComputing("n2"));

  SECTION("and its parent sees its end") {
    CHECK(script.End() == native);
  }
  SECTION("also when its parent has ended") {
    script.child().Kill(SIGKILL);
    CHECK(script.child().Wait(10s));
    CHECK(RowsOf(cluster, child) == 1);
    CHECK(cluster.Ssictl({"home", name}).status == 0);
    CHECK(cluster.WaitForBodies("n2", 0));
    CHECK(TracerOf(child) == 0);
    ::kill(child, SIGKILL);
  }
}

TEST_CASE("threads and children of an adopted program keep running",
          "[sample]") {
  SkipTestWithout("python3");
  const Cluster cluster;
  const std::vector<std::string> command = {"python3", "-c", R"(
import os, threading
def work():
    while not os.path.exists("go"):
        sum(range(100000))
threads = [threading.Thread(target=work) for _ in range(3)]
[t.start() for t in threads]
[t.join() for t in threads]
child = os.fork()
if child == 0:
    os._exit(5)
print(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]), os.getppid())
)"};
  const std::string native = UnmanagedProcess(cluster, command).End();
  CHECK(native == "exit 0\n5 " + std::to_string(::getpid()) + "\n");
  UnmanagedProcess program(cluster, command);
  REQUIRE(Eventually([&] { return UserTicks(program.pid()) > 20; }, 30s));
  REQUIRE(program.GoesTo("n2"));
  CHECK(program.End() == native);
}

TEST_CASE("concurrent migration requests start one supervisor", "[sample]") {
  const Cluster cluster;
  const std::string native = NativeEnd(cluster);
  UnmanagedProcess program(cluster);
  std::vector<Child> movers;
  Spawn spawn = cluster.Ours({std::string(SSI_BIN_DIR) + "/ssictl", "migrate",
                              std::to_string(program.pid()), "n2"});
  spawn.out = "/dev/null";
  for (int i = 0; i < 4; ++i) {
    movers.emplace_back(spawn);
  }
  for (Child& mover : movers) {
    CHECK(mover.Wait(30s) == 0);
  }
  CHECK(cluster.SeenComputing("n2"));
  CHECK(AdoptersOf(cluster).size() == 1);
  CHECK(RowsOf(cluster, program.pid()) == 1);
  CHECK(program.End() == native);
}

TEST_CASE("a process that cannot be adopted is left alone, with a reason",
          "[sample]") {
  const Cluster cluster;
  const std::string native = NativeEnd(cluster);
  UnmanagedProcess program(cluster);
  REQUIRE(Eventually([&] { return UserTicks(program.pid()) > 1; }, 20s));
  program.child().Kill(SIGSTOP);
  REQUIRE(Eventually([&] { return StateOf(program.pid()) == 'T'; }, 20s));
  CHECK_THAT(
      program.Ssictl("why").out,
      Contains("cannot move now: it is stopped") &&
          Contains("the balancer leaves it alone: ssirun did not start"));
  CHECK_THAT(program.Ssictl("migrate", "n2").err, Contains("it is stopped"));
  CHECK(RowsOf(cluster, program.pid()) == 0);
  CHECK(LosesSupervisor(cluster));
  program.child().Kill(SIGCONT);
  CHECK(program.End() == native);

  CHECK_THAT(program.Ssictl("migrate", "n2").err,
             Contains("there is no process"));
  const std::string daemon = std::to_string(cluster.daemon("n1"));
  CHECK(Describe(cluster.Ssictl({"migrate", daemon, "n2"}).status) == "exit 1");
  // By that a script knows that it is in no job.
  CHECK(Describe(cluster.Ssictl({"where"}).status) == "exit 1");
}

}  // namespace
}  // namespace ssi::test
