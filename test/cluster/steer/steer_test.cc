// Processes are brought home, guests sent away, and nodes leave in order.
#include <signal.h>

#include <filesystem>

#include <catch2/catch.hpp>

#include "cluster/steer/on_node.h"
#include "support/cluster.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

const std::vector<std::string> kLoop = {"mawk", "BEGIN {for (;;) s += 1}"};

// A loop that was started on n1 and computes on n2.
class Away {
 public:
  explicit Away(const Cluster& cluster) : job_(cluster, {}, kLoop) {
    REQUIRE(job_.CommandPid() > 0);
    bool moved = job_.MoveTo("n2");
    INFO(job_.last_refusal());
    REQUIRE(moved);
  }
  // It is no stand-in any more, but computes.
  bool ComputesAtHome() {
    unsigned long ticks = UserTicks(job_.CommandPid());
    return Eventually([&] { return UserTicks(job_.CommandPid()) > ticks + 3; },
                      10s);
  }
  Job& job() { return job_; }

 private:
  Job job_;
};

bool HasEnded(pid_t pid) {
  return StateOf(pid) == '-' || StateOf(pid) == 'Z';
}

// The line of a node in `ssictl nodes`.
std::string LineOf(const Cluster& cluster, const std::string& node) {
  std::string text = cluster.Ssictl({"nodes"}).out;
  auto at = text.find("\n" + node + " ");
  return at == std::string::npos
             ? ""
             : text.substr(at + 1, text.find('\n', at + 1) - at - 1);
}

TEST_CASE("cpus counts the open nodes, and never prints zero", "[sample]") {
  Cluster cluster;
  const std::string home = cluster.Ssictl({"cpus", "--near", "n1"}).out;
  REQUIRE(Eventually(
      [&] {
        return cluster.Ssictl({"cpus", "--direct"}).status == 0;
      },
      10s));
  CHECK(std::stoi(cluster.Ssictl({"cpus"}).out) ==
        std::stoi(home) + std::stoi(cluster.Ssictl({"cpus", "--direct"}).out));
  CHECK_THAT(cluster.Ssictl({"cpus", "--near", "n2,n9"}).err,
             Catch::Contains("no node n9"));
  REQUIRE(Describe(OnNode(cluster, "n2", {"block"}).status) == "exit 0");
  REQUIRE(
      Eventually([&] { return cluster.Ssictl({"cpus"}).out == home; }, 10s));
  const auto none = cluster.Ssictl({"cpus", "--direct"});
  CHECK(none.out == "1\n");
  CHECK(Describe(none.status) == "exit 1");
  CHECK(cluster.Ssictl({"cpus", "--direct", "--json"}).out ==
        "{\"cpus\": 0}\n");
}

TEST_CASE("bring and expel send processes home, and they stay there",
          "[sample]") {
  Cluster cluster;
  Away first(cluster);
  Away second(cluster);
  CHECK(cluster.Bodies("n2").size() == 2);

  auto bring = cluster.Ssictl({"bring"});
  CHECK(bring.out.ends_with(
      "2 processes sent home; they stay until `ssictl nolstay`\n"));
  CHECK(Describe(bring.status) == "exit 0");
  CHECK(cluster.WaitForBodies("n2", 0, 5s));
  CHECK(first.ComputesAtHome());
  CHECK(second.ComputesAtHome());
  CHECK(LineOf(cluster, "n1").find("lstay") != std::string::npos);
  CHECK(Describe(cluster.Ssictl({"nolstay"}).status) == "exit 0");
  CHECK(LineOf(cluster, "n1").find("lstay") == std::string::npos);

  REQUIRE(first.job().MoveTo("n2"));
  auto expel = OnNode(cluster, "n2", {"expel"});
  CHECK(expel.out.ends_with(
      "1 process sent home; no guest comes until `ssictl noblock`\n"));
  CHECK(cluster.WaitForBodies("n2", 0, 5s));
  CHECK(first.ComputesAtHome());
  CHECK_FALSE(first.job().MoveTo("n2"));
  CHECK(first.job().last_refusal().find("takes no guests") !=
        std::string::npos);
  CHECK(Describe(OnNode(cluster, "n2", {"noblock"}).status) == "exit 0");
  CHECK(first.job().MoveTo("n2"));
}

TEST_CASE("a node that leaves sends its guests home and brings its own",
          "[sample]") {
  Cluster cluster;
  Away guest(cluster);
  // A job of n2, whose process is on n1.
  Spawn spawn;
  spawn.environment["SSI_CONTROL"] =
      cluster.runtime_dir() + "/local/n2/control";
  Job own(cluster, {"--on", "n1"}, kLoop, spawn);
  pid_t pid = own.CommandPid();
  REQUIRE(cluster.SeenComputing("n1"));

  SECTION("when asked") {
    auto leave = OnNode(cluster, "n2", {"leave"});
    CHECK(leave.out.ends_with(
        "2 processes sent home; this node has left the cluster\n"));
    CHECK(Describe(leave.status) == "exit 0");
  }
  SECTION("when ended") {
    ::kill(cluster.daemon("n2"), SIGTERM);
  }
  CHECK(Eventually([&] { return HasEnded(cluster.daemon("n2")); }, 15s));
  CHECK(cluster.WaitForBodies("n1", 0, 5s));
  CHECK(guest.ComputesAtHome());
  unsigned long ticks = UserTicks(pid);
  CHECK(Eventually([&] { return UserTicks(pid) > ticks + 3; }, 10s));
}

// The other one is in the list of the local cluster alone.
TEST_CASE("a local cluster without its first node must be ended first",
          "[sample]") {
  Cluster cluster;
  CHECK(Describe(cluster.Ssictl({"leave"}).status) == "exit 0");
  CHECK(Eventually([&] { return HasEnded(cluster.daemon("n1")); }, 15s));
  auto up = cluster.Ssictl({"local", "up", "-n", "2"});
  CHECK(Describe(up.status) == "exit 1");
  CHECK(up.err.find("ssictl local down") != std::string::npos);
  CHECK_FALSE(HasEnded(cluster.daemon("n2")));
  CHECK(Describe(cluster.Ssictl({"local", "down"}).status) == "exit 0");
  CHECK(HasEnded(cluster.daemon("n2")));
}

// Which is a shell's $!.
TEST_CASE("the pid of ssirun stands for its command", "[sample]") {
  Cluster cluster;
  Job job(cluster, {}, kLoop);
  REQUIRE(job.CommandPid() > 0);
  const std::string pid = std::to_string(job.front().pid());
  auto migrate = cluster.Ssictl({"migrate", pid, "n2"});
  INFO(migrate.err);
  CHECK(Describe(migrate.status) == "exit 0");
  CHECK(cluster.SeenComputing("n2"));
  CHECK(cluster.Ssictl({"where", pid}).out == "n2\n");
  CHECK(cluster.Ssictl({"why", pid})
            .out.starts_with("process " + std::to_string(job.CommandPid()) +
                             " (mawk"));
}

// Its parent reaps it: the home supervisor is not told.
TEST_CASE("a process that returns and exits at home leaks no descriptors",
          "[sample]") {
  constexpr int kRounds = 5;
  Cluster cluster;
  Spawn spawn;
  spawn.err = cluster.directory() + "/err";  // the shell tells of each end
  Job job(cluster, {},
          {"sh", "-c", "while :; do mawk 'BEGIN {for (;;) s += 1}'; done"},
          spawn);
  REQUIRE(job.CommandPid() > 0);
  const std::string open =
      "/proc/" + std::to_string(ChildrenOf(job.front().pid()).at(0)) + "/fd";
  auto descriptors = [&] {
    (void)cluster.Ssictl({"ps"});  // it looks who is there, as for the balancer
    return std::distance(std::filesystem::directory_iterator(open), {});
  };
  std::ptrdiff_t first = 0;
  for (int i = 0; i < kRounds; ++i) {
    pid_t loop = 0;
    REQUIRE(Eventually(
        [&] {
          auto children = ChildrenOf(job.CommandPid());
          loop = children.empty() ? 0 : children[0];
          return loop != 0 && NameOf(loop) == "mawk";
        },
        10s));
    const std::string pid = std::to_string(loop);
    REQUIRE(Describe(cluster.Ssictl({"migrate", pid, "n2"}).status) ==
            "exit 0");
    REQUIRE(Describe(cluster.Ssictl({"home", pid}).status) == "exit 0");
    ::kill(loop, SIGTERM);
    REQUIRE(Eventually([&] { return StateOf(loop) == '-'; }, 10s));
    first = i == 0 ? descriptors() : first;
  }
  CHECK(Eventually([&] { return descriptors() <= first; }, 5s));
}

TEST_CASE("a node that is told twice to end does so at once") {
  Cluster cluster;
  Away guest(cluster);
  // It cannot go home while its home supervisor is stopped.
  const pid_t supervisor = TracerOf(guest.job().CommandPid());
  REQUIRE(supervisor > 0);
  ::kill(supervisor, SIGSTOP);
  ::kill(cluster.daemon("n2"), SIGTERM);
  CHECK(Eventually(
      [&] {
        return cluster.log("n2").find("leaving the cluster") !=
               std::string::npos;
      },
      10s));
  CHECK_FALSE(HasEnded(cluster.daemon("n2")));
  // A second SIGTERM so soon would be taken for Slurm's.
  ::kill(cluster.daemon("n2"), SIGINT);
  CHECK(Eventually([&] { return HasEnded(cluster.daemon("n2")); }, 5s));
  ::kill(supervisor, SIGCONT);
}

TEST_CASE("guests that do not go home in time are named") {
  Cluster cluster;
  Away guest(cluster);
  const pid_t supervisor = TracerOf(guest.job().CommandPid());
  REQUIRE(supervisor > 0);
  ::kill(supervisor, SIGSTOP);
  auto leave = OnNode(cluster, "n2", {"leave", "--limit", "0.5"});
  ::kill(supervisor, SIGCONT);
  CHECK(Describe(leave.status) == "exit 1");
  CHECK(leave.err.find("did not go home: process") != std::string::npos);
}

}  // namespace
}  // namespace ssi::test
