// Tests adopted processes whose supervisor or node exits.
#include <signal.h>

#include <cstdlib>

#include <catch2/catch.hpp>

#include "cluster/adopt/unmanaged_process.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

void SignalSupervisor(const Cluster& cluster, int signal) {
  const auto supervisors = AdoptersOf(cluster);
  REQUIRE(supervisors.size() == 1);
  ::kill(supervisors[0], signal);
  REQUIRE(Eventually([&] { return StateOf(supervisors[0]) == '-'; }, 30s));
}

TEST_CASE("an adopted process at home outlives its supervisor and gets another",
          "[sample]") {
  const Cluster cluster;
  const std::string native = NativeEnd(cluster);
  UnmanagedProcess program(cluster);
  REQUIRE(program.GoesTo("n2"));
  REQUIRE(program.Ssictl("home").status == 0);
  (void)program.Ssictl("why");  // it has one, however long that took
  SignalSupervisor(cluster, SIGKILL);
  REQUIRE(program.GoesTo("n2"));
  CHECK(program.End() == native);
}

// Who comes home in such a wait is traced until it is over.
TEST_CASE("an adopted process outlives its supervisor in a wait begun remotely",
          "[sample]") {
  SkipTestWithout("python3");
  const Cluster cluster;
  const int signal = GENERATE(SIGKILL, SIGTERM);
  UnmanagedProcess program(cluster, {"python3", "-c", R"(
import select, signal, sys
signal.signal(signal.SIGUSR1, lambda *_: sys.exit(4))
select.epoll().poll(600)
)"});
  REQUIRE(Eventually(
      [&] {
        return ReadAllOf("/proc/" + std::to_string(program.pid()) + "/syscall")
            .starts_with("232 ");
      },
      30s));
  REQUIRE(program.Ssictl("migrate", "n2").status == 0);
  REQUIRE(cluster.WaitForBodies("n2", 1));
  REQUIRE(program.Ssictl("home").status == 0);
  REQUIRE(TracerOf(program.pid()) != 0);
  SignalSupervisor(cluster, signal);
  CHECK(TracerOf(program.pid()) == 0);
  program.child().Kill(SIGUSR1);
  CHECK(program.End() == "exit 4\n");
}

TEST_CASE("a terminating supervisor first brings its process home",
          "[sample]") {
  const Cluster cluster;
  const std::string native = NativeEnd(cluster);
  UnmanagedProcess program(cluster);
  REQUIRE(program.GoesTo("n2"));
  SignalSupervisor(cluster, SIGTERM);
  CHECK(cluster.WaitForBodies("n2", 0));
  CHECK(program.End() == native);
}

TEST_CASE("a remote adopted process dies with its supervisor on both nodes",
          "[sample]") {
  const Cluster cluster;
  UnmanagedProcess program(cluster);
  REQUIRE(program.GoesTo("n2"));
  SignalSupervisor(cluster, SIGKILL);
  CHECK(program.End() == "signal 9\n");
  CHECK(cluster.WaitForBodies("n2", 0));
}

TEST_CASE("an adopted process dies with its supervisor during a freeze",
          "[sample]") {
  ::setenv("SSI_FAULT", "home.sending=stop", 1);
  const Cluster cluster;
  ::unsetenv("SSI_FAULT");
  UnmanagedProcess program(cluster);
  Spawn spawn = cluster.Ours({std::string(SSI_BIN_DIR) + "/ssictl", "migrate",
                              std::to_string(program.pid()), "n2"});
  spawn.err = "/dev/null";
  Child mover(spawn);
  REQUIRE(
      Eventually([&] { return StateOf(TracerOf(program.pid())) == 'T'; }, 30s));
  const pid_t supervisor = TracerOf(program.pid());
  ::kill(supervisor, SIGKILL);
  CHECK(program.End() == "signal 9\n");
  CHECK(Describe(mover.Wait(30s)) == "exit 1");
  CHECK(cluster.WaitForBodies("n2", 0));
}

TEST_CASE("the loss of an adopted process is reported on its standard error",
          "[sample]") {
  const Cluster cluster;
  UnmanagedProcess program(cluster);
  REQUIRE(program.GoesTo("n2"));
  ::kill(cluster.Bodies("n2").at(0), SIGKILL);
  CHECK(program.child().Wait(30s));
  const std::string words = "was running there and is lost with its work";
  CHECK_THAT(program.End(), Catch::StartsWith("signal 9\nssi: node n2: ") &&
                                Catch::Contains(words));
  CHECK(Eventually(
      [&] {
        return ReadAllOf(cluster.runtime_dir() + "/adopted.log")
            .contains(words);
      },
      10s));
}

TEST_CASE("a leaving node first brings its adopted process home", "[sample]") {
  const Cluster cluster;
  const std::string native = NativeEnd(cluster);
  UnmanagedProcess program(cluster);
  REQUIRE(program.GoesTo("n2"));
  const pid_t supervisor = TracerOf(program.pid());
  CHECK(cluster.Ssictl({"leave"}).status == 0);
  CHECK(Eventually(
      [&] {
        return NameOf(supervisor) != "ssi-home" || StateOf(supervisor) == 'Z';
      },
      20s));
  CHECK(program.End() == native);
}

}  // namespace
}  // namespace ssi::test
