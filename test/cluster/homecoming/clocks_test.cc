// Tests remote clocks that run faster than home's.
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <optional>

#include <catch2/catch.hpp>

#include "base/unique_fd.h"
#include "cluster/errors/errors_support.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

// Nodes whose clocks can be set ahead of those of what is started at home.
class FastNodes {
 public:
  explicit FastNodes(unsigned nodes) {
    std::string file = directory_.path() + "/ahead";
    file_ = UniqueFd(::open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    BeAhead(0s);
    Environment name("FAST_CLOCK_FILE", file);
    // What another node does not see it cannot open; and to one whose clock
    // jumps, home seems to have been silent.
    cluster_.emplace(
        nodes, std::vector<std::string>{"--shared", directory_.path(),
                                        "--grace", "7200", "--ssid-program",
                                        Place(SSID_WITH_FAST_CLOCK)});
  }
  void BeAhead(std::chrono::seconds by) {
    std::int64_t seconds = by.count();
    REQUIRE(::pwrite(file_.get(), &seconds, sizeof seconds, 0) ==
            sizeof seconds);
  }
  Cluster& cluster() { return *cluster_; }

 private:
  TemporaryDirectory directory_;
  UniqueFd file_;
  std::optional<Cluster> cluster_;
};

// Reads its clock all the time until SIGUSR1, and once more after that, which
// may come while it stands still. Says how long it stood still at most, in
// whole seconds, and whether the clock ever went back.
const CommandLine kReader = {
    "perl", "-MTime::HiRes=clock_gettime,CLOCK_MONOTONIC", "-e",
    "$| = 1; $SIG{USR1} = sub {$stop = 1}; print qq(begins\\n); "
    "$last = clock_gettime(CLOCK_MONOTONIC); until ($last_time) {"
    "$last_time = $stop; "
    "$now = clock_gettime(CLOCK_MONOTONIC); $back = 1 if $now < $last; "
    "$gap = $now - $last if $now - $last > $gap; $last = $now} "
    "print int($gap), $back ? qq( back\\n) : qq(\\n)"};

struct Run {
  explicit Run(const Cluster& cluster)
      : spawn([&cluster] {
          Spawn made;
          made.out = cluster.directory() + "/out";
          made.err = cluster.directory() + "/err";
          return made;
        }()),
        job(cluster, {}, kReader, spawn) {
    REQUIRE(job.CommandPid() > 0);
    REQUIRE(Eventually([this] { return Out() == "begins\n"; }, 20s));
  }
  [[nodiscard]] std::string Out() const { return ReadAllOf(spawn.out); }
  [[nodiscard]] std::string Err() const { return ReadAllOf(spawn.err); }
  // Its last line.
  std::string End() {
    ::kill(job.CommandPid(), SIGUSR1);
    CHECK(Describe(job.front().Wait(30s)) == "exit 0");
    return Out().substr(std::string("begins\n").size());
  }

  Spawn spawn;
  Job job;
};

TEST_CASE("a program is paused until home's clock has caught up",
          "[sample][homecoming]") {
  FastNodes nodes(2);
  Run run(nodes.cluster());
  REQUIRE(run.job.MoveTo("n2"));
  CHECK(nodes.cluster().SeenComputing("n2"));
  nodes.BeAhead(3s);
  CHECK(run.job.MoveTo("n1"));
  INFO(run.job.last_refusal() << run.Err());
  CHECK(nodes.cluster().WaitForBodies("n2", 0));
  CHECK(std::stoi(run.End()) >= 2);
  CHECK(run.Err().empty());
}

TEST_CASE("a program comes home although its clock goes back",
          "[sample][homecoming]") {
  FastNodes nodes(2);
  Run run(nodes.cluster());
  REQUIRE(run.job.MoveTo("n2"));
  nodes.BeAhead(1000s);
  // To n2 its connection has been silent for so long: it is made anew first.
  CHECK(Eventually([&] { return run.job.MoveTo("n1"); }, 20s));
  INFO(run.job.last_refusal() << run.Err());
  CHECK(nodes.cluster().WaitForBodies("n2", 0));
  CHECK(std::stoi(run.End()) < 60);
  std::string said = run.Err();
  CHECK_THAT(said, Contains("n2") && Contains("jump back"));
  CHECK(std::count(said.begin(), said.end(), '\n') == 1);
}

// What the clocks of the node before were ahead, those of the next one are.
TEST_CASE("a program migrates onward from a node whose clock is ahead",
          "[sample][homecoming]") {
  FastNodes nodes(3);
  Run run(nodes.cluster());
  REQUIRE(run.job.MoveTo("n2"));
  nodes.BeAhead(3s);
  CHECK(run.job.MoveTo("n3"));
  INFO(run.job.last_refusal() << run.Err());
  CHECK(nodes.cluster().SeenComputing("n3"));
  CHECK(run.job.MoveTo("n1"));
  (void)run.End();
  CHECK(run.Err().empty());
}

TEST_CASE("a signal kills a program that is paused for a clock",
          "[sample][homecoming]") {
  FastNodes nodes(2);
  Run run(nodes.cluster());
  pid_t pid = run.job.CommandPid();
  REQUIRE(run.job.MoveTo("n2"));
  nodes.BeAhead(55s);
  // Where a clock jumps, the connection seems to be silent and is made anew: it
  // is refused then. The stand-in has its memory again just before GO.
  std::optional<Child> home;
  REQUIRE(Eventually(
      [&] {
        if (!home || !home->Runs()) {
          home.emplace(
              nodes.cluster().Ours({std::string(SSI_BIN_DIR) + "/ssictl",
                                    "home", std::to_string(pid)}));
        }
        return ReadAllOf("/proc/" + std::to_string(pid) + "/maps")
                   .find("[heap]") != std::string::npos;
      },
      20s));
  ::kill(pid, SIGTERM);
  CHECK(Describe(run.job.front().Wait(25s)) == "signal 15");
  CHECK(run.Err().empty());
  CHECK(home->Wait(10s));
}

}  // namespace
}  // namespace ssi::test
