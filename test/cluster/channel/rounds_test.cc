// Large memory is sent while its program runs, and changes it.
#include <linux/userfaultfd.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <random>
#include <regex>

#include <catch2/catch.hpp>

#include "cluster/channel/behind_proxy.h"
#include "support/places.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

constexpr std::uint64_t kHundredMbit = 12'500'000;

void SkipWithoutTracking() {
  constexpr std::uint64_t kWriteProtectAsync = 1 << 15;  // Linux 6.7
  const auto fd =
      static_cast<int>(::syscall(SYS_userfaultfd, UFFD_USER_MODE_ONLY));
  uffdio_api api{UFFD_API, kWriteProtectAsync, 0};
  const bool tracks = ::ioctl(fd, UFFDIO_API, &api) == 0;
  ::close(fd);
  if (!tracks) {
    SkipTest("this kernel does not tell which pages are written to");
  }
}

class Changing {
 public:
  Changing(const Cluster& cluster, const std::string& pace)
      : cluster_(cluster),
        job_(cluster, {},
             {std::string(SSI_GUEST_DIR) + "/changing_memory", pace},
             Streams(cluster)),
        pid_(std::to_string(job_.CommandPid())) {
    SkipWithoutTracking();
    REQUIRE(Eventually([this] { return Checks() == 1; }, 30s));
  }
  Job& job() { return job_; }
  [[nodiscard]] const std::string& pid() const { return pid_; }
  [[nodiscard]] std::string Why() const {
    return cluster_.Ssictl({"why", pid_}).out;
  }
  // It runs, and finds all as it has left it.
  bool IsWell() {
    const std::size_t before = Checks();
    ::kill(job_.CommandPid(), SIGUSR1);
    const bool is_well = Eventually([&] { return Checks() > before; }, 30s);
    UNSCOPED_INFO(ReadAllOf(cluster_.folder() + "/err"));
    return is_well;
  }
  // Comes back when memory is on its way.
  Child BeginMove(const std::string& node) {
    Spawn spawn = cluster_.Ours(
        {std::string(SSI_BIN_DIR) + "/ssictl", "migrate", pid_, node});
    spawn.out = spawn.err = cluster_.folder() + "/told";
    Child move(spawn);
    REQUIRE(Eventually(
        [this] { return Why().find("it runs meanwhile") != std::string::npos; },
        30s));
    return move;
  }
  void End() {
    CHECK(IsWell());
    ::kill(job_.CommandPid(), SIGTERM);
    CHECK(Describe(job_.front().Wait(20s)) == "exit 0");
  }

 private:
  static Spawn Streams(const Cluster& cluster) {
    Spawn spawn;
    spawn.out = cluster.folder() + "/out";
    spawn.err = cluster.folder() + "/err";
    return spawn;
  }
  [[nodiscard]] std::size_t Checks() const {
    return ReadAllOf(cluster_.folder() + "/out").size();
  }

  const Cluster& cluster_;
  Job job_;
  std::string pid_;
};

void CheckHops(int laps) {
  const Cluster cluster(3, {"--no-balance"});
  Changing program(cluster, "briskly");
  for (int lap = 0; lap < laps; ++lap) {
    for (const std::string node : {"n2", "n3", "n1"}) {
      REQUIRE(program.job().MoveTo(node));
      CHECK((node == "n1" || cluster.SeenComputing(node)));
      REQUIRE(program.IsWell());
    }
  }
  CHECK_THAT(program.Why(), Contains("were sent while it ran"));
  program.End();
}

TEST_CASE("memory that changes meanwhile arrives there, onward and at home",
          "[sample]") {
  CheckHops(4);
}

TEST_CASE("memory that changes meanwhile arrives many times", "[.long]") {
  CheckHops(100);
}

TEST_CASE("at 100 Mbit/s it runs while it moves, and the move can be given up",
          "[sample]") {
  BehindProxy nodes({"--no-balance"});
  Cluster& cluster = nodes.cluster();
  Changing program(cluster, "slowly");
  for (const std::string node : {"n2", "n1"}) {
    const std::size_t bodies = node == "n2" ? 0 : 1;
    nodes.proxy().Slow(kHundredMbit / 10);  // it is not over before the test is
    Child move = program.BeginMove(node);
    CHECK(program.IsWell());
    CHECK(Eventually(
        [&] {
          return ReadAllOf(cluster.folder() + "/told")
                     .find("it runs meanwhile") != std::string::npos;
        },
        20s));
    move.Kill(SIGINT);
    CHECK(Describe(move.Wait(20s)) == "signal 2");
    CHECK_THAT(ReadAllOf(cluster.folder() + "/told"),
               Contains("its user has given the move up"));
    CHECK(cluster.WaitForBodies("n2", bodies));
    CHECK(program.IsWell());

    Child cut = program.BeginMove(node);
    nodes.proxy().CutAtRandom(1, 1, 40);
    CHECK(Describe(cut.Wait(30s)) == "exit 1");
    CHECK(program.IsWell());

    nodes.proxy().Slow(kHundredMbit);
    REQUIRE(Eventually([&] { return program.job().MoveTo(node); }, 60s));
    CHECK(cluster.WaitForBodies("n2", 1 - bodies));
    CHECK(program.IsWell());
  }
  program.End();
}

TEST_CASE(
    "one that writes faster than the link carries stands still, and why says "
    "so") {
  BehindProxy nodes({"--no-balance"});
  Changing program(nodes.cluster(), "fast");
  nodes.proxy().Slow(kHundredMbit);
  REQUIRE(program.job().MoveTo("n2"));
  CHECK(nodes.cluster().SeenComputing("n2"));
  CHECK_THAT(program.Why(), Contains("it writes faster than the link carries"));
  program.End();
}

}  // namespace
}  // namespace ssi::test
