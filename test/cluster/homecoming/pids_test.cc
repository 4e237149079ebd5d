// A node whose kernel.pid_max is lower than home's, before Linux 6.14.
#include <sys/wait.h>
#include <unistd.h>

#include <fstream>

#include <catch2/catch.hpp>

#include "cluster/errors/errors_support.h"
#include "support/skipped.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

// The most recently allocated pid.
int LastPid() {
  std::string text = ReadAllOf("/proc/loadavg");
  return std::stoi(text.substr(text.rfind(' ')));
}

TEST_CASE("a node that cannot give a process its pid reports why",
          "[sample][homecoming]") {
  Environment probe("SSI_LOCAL_PROBE", "-pids_from_2");
  Cluster cluster;
  auto run = RunOn(cluster, "n2", ComputingCommand());
  CHECK(Describe(run.status) == "exit 0");
  CHECK(run.out == NativeOutput(ComputingCommand()));
  CHECK_THAT(run.err, Contains("runs at home: n2") &&
                          Contains("kernel.pid_max is 2") &&
                          Contains("sysctl -w kernel.pid_max="));
  CHECK(cluster.Bodies("n2").empty());
}

TEST_CASE("a thread whose tid a node cannot provide is created at home",
          "[sample][homecoming]") {
  constexpr int kRoom = 1500;  // for the cluster, and for others meanwhile
  int from = LastPid() + kRoom;
  Environment probe("SSI_LOCAL_PROBE", "-pids_from_" + std::to_string(from));
  Cluster cluster;
  Spawn spawn;
  spawn.out = cluster.directory() + "/out";
  spawn.err = cluster.directory() + "/err";
  Job job(
      cluster, {},
      {"python3", "-c",
       "import os, threading, time\n"
       "print('begins', flush=True)\n"
       "while not os.path.exists('" +
           cluster.directory() +
           "/go'):\n"
           "  sum(range(9999))\n"
           "said = []\n"
           "thread = threading.Thread(target=lambda: said.append('thread'))\n"
           "thread.start()\n"
           "thread.join()\n"
           "print(said)\n"},
      spawn);
  int pid = job.CommandPid();
  if (pid <= 0 || pid >= from || LastPid() >= from) {
    test::MarkSkipped(
        "the machine makes too many processes, or begins from the start");
    return;
  }
  REQUIRE(job.MoveTo("n2"));
  CHECK(cluster.WaitForBodies("n2", 1));
  while (LastPid() >= pid && LastPid() < from) {
    pid_t child = ::fork();
    if (child == 0) {
      ::_exit(0);
    }
    ::waitpid(child, nullptr, 0);
  }
  std::ofstream(cluster.directory() + "/go") << "\n";
  CHECK(Describe(job.front().Wait(30s)) == "exit 0");
  CHECK(ReadAllOf(spawn.out) == "begins\n['thread']\n");
}

}  // namespace
}  // namespace ssi::test
