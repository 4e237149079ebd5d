// What a node does when it is warned that its machine will be taken away.
#include <signal.h>

#include <catch2/catch.hpp>

#include "support/cluster.h"
#include "support/criu.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

const std::vector<std::string> kLoop = {"mawk", "BEGIN {for (;;) s += 1}"};

TEST_CASE("ends-soon checkpoints the jobs that it can and names the others",
          "[sample]") {
  (void)CriuOrSkip();
  Cluster cluster;
  const std::string saved = cluster.directory() + "/saved";
  Job kept(cluster, {"--checkpoint", saved, "--every", "0"}, kLoop);
  CHECK(Eventually(
      [&] {
        return cluster.Ssictl({"jobs"}).out.find(saved) != std::string::npos ||
               cluster.Ssictl({"jobs"}).out.find("none yet") !=
                   std::string::npos;
      },
      20s));
  auto told = cluster.Ssictl({"ends-soon"});
  CHECK(Describe(told.status) == "exit 0");
  CHECK_THAT(told.out, Contains("saved in " + saved + "/1\n"));

  Job lost(cluster, {"--on", "n2"}, kLoop);
  REQUIRE(cluster.SeenComputing("n2"));
  told = cluster.Ssictl({"ends-soon", "--all"});
  CHECK(Describe(told.status) == "exit 3");
  CHECK_THAT(told.out, Contains("saved in " + saved + "/2\n"));
  CHECK_THAT(told.out, Contains("will be lost: it runs without --checkpoint"));
  CHECK(cluster.Bodies("n2").empty());
  // Nothing is ended.
  CHECK(kept.front().Runs());
  CHECK(lost.front().Runs());
}

TEST_CASE("a stopped guest leaves a node that ends, and stays stopped",
          "[sample]") {
  const std::string waits = GENERATE(
      "pass", "time.sleep(99)", "select.epoll().poll(99)", "signal.pause()");
  CAPTURE(waits);
  Cluster cluster;
  const std::string ready = cluster.directory() + "/ready";
  Job job(cluster, {"--on", "n2"},
          {"python3", "-c",
           "import os, select, signal, sys, threading, time\n"
           "signal.signal(signal.SIGHUP, lambda *_: os._exit(7))\n"
           "signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGHUP])\n"
           "threading.Thread(target=os.read, args=(os.pipe()[0], 1)).start()\n"
           "signal.pthread_sigmask(signal.SIG_SETMASK, [])\n"
           "open(sys.argv[1], 'wb', 0).write(b'1')\n"
           "while True: " +
               waits,
           ready});
  REQUIRE(Eventually([&] { return ReadAllOf(ready) == "1"; }, 30s));
  REQUIRE(cluster.WaitForBodies("n2", 1));
  const pid_t pid = job.CommandPid();
  ::kill(pid, SIGSTOP);
  REQUIRE(Eventually([&] { return StateOf(job.front().pid()) == 'T'; }, 10s));
  ::kill(pid, SIGHUP);  // stays pending
  ::kill(cluster.daemon("n2"), SIGUSR1);
  CHECK(cluster.WaitForBodies("n2", 0));
  CHECK(Eventually([&] { return StateOf(pid) == 'T'; }, 10s));
  CHECK(StateOf(job.front().pid()) == 'T');
  job.front().Kill(SIGCONT);
  CHECK(Describe(job.front().Wait(10s)) == "exit 7");
}

TEST_CASE("the warning signal sends guests home and blocks new ones",
          "[sample]") {
  Cluster cluster;
  Job job(cluster, {"--on", "n2"}, kLoop);
  REQUIRE(cluster.SeenComputing("n2"));
  REQUIRE(job.CommandPid() > 0);
  // Some batch systems send it to all that the job has.
  for (pid_t body : cluster.Bodies("n2")) {
    ::kill(body, SIGUSR1);
  }
  ::kill(cluster.daemon("n2"), SIGUSR1);
  CHECK(cluster.WaitForBodies("n2", 0));
  CHECK(job.CommandRuns());
  // One that comes at the last moment is sent home, too.
  CHECK(Eventually([&] { return !job.MoveTo("n2"); }, 20s));
  CHECK_THAT(job.last_refusal(), Contains("takes no guests"));
}

}  // namespace
}  // namespace ssi::test
