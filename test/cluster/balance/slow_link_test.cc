// Tests that the balancer does not leave a process with frequent forwarded
// calls on a remote node, whatever the link's latency.
#include <signal.h>

#include <cstdlib>

#include <catch2/catch.hpp>

#include "cluster/balance/loops.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

// All that is started while this lives hears other nodes so much later
// (src/proto/slow_link.h).
class SlowLink {
 public:
  explicit SlowLink(int micros) {
    ::setenv("SSI_DELAY", std::to_string(micros).c_str(), 1);
  }
  ~SlowLink() { ::unsetenv("SSI_DELAY"); }
  SlowLink(const SlowLink&) = delete;
  SlowLink& operator=(const SlowLink&) = delete;
  SlowLink(SlowLink&&) = delete;
  SlowLink& operator=(SlowLink&&) = delete;
};

// Computes, and reads a file some hundred times for each tenth of a second.
const char* const kReader =
    "import os, sys\n"
    "s = 0\n"
    "for i in range(int(sys.argv[1])):\n"
    "  for name in ('/etc/passwd', '/etc/group'):\n"
    "    os.stat(name)\n"
    "    with open(name) as file: s += len(file.read())\n"
    "  s += sum(range(3000))\n"
    "print(s)\n";

// Two of them as children of a shell.
Spawn TwoReaders(const Cluster& cluster, int rounds,
                 std::vector<std::string> before) {
  Spawn spawn = cluster.Ours(std::move(before));
  std::string one = "python3 -c \"$0\" " + std::to_string(rounds);
  spawn.command.insert(
      spawn.command.end(),
      {"sh", "-c", one + " >a & a=$!; " + one + " >b & wait $a; wait",
       kReader});
  return spawn;
}

// What a script in Python says of the statistics of a job.
double Evaluate(const Cluster& cluster, const std::string& stats,
                const std::string& script) {
  Spawn spawn;
  spawn.command = {"python3", "-c", script, cluster.directory() + "/" + stats};
  auto run = RunToEnd(spawn);
  INFO(run.err);
  REQUIRE(Describe(run.status) == "exit 0");
  return std::stod(run.out);
}

// By the moves that --stats tells of: the seconds from each to a node until the
// next one home.
double SecondsAway(const Cluster& cluster, const std::string& stats) {
  const std::string script =
      "import json, sys\n"
      "stats = json.load(open(sys.argv[1]))\n"
      "away = 0\n"
      "for process in stats['processes']:\n"
      "  left = None\n"
      "  for hop in process['hops']:\n"
      "    if not hop['moved']: continue\n"
      "    if hop['from'] == 'n1': left = hop['time']\n"
      "    elif left:\n"
      "      away += hop['time'] + hop['whole_ms'] / 1000 - left\n"
      "      left = None\n"
      "  if left: away += 1000\n"  // it never came back
      "print(away)\n";
  return Evaluate(cluster, stats, script);
}

// To another node, of the processes whose command begins with `command`.
double MovesOf(const Cluster& cluster, const std::string& stats,
               const std::string& command) {
  return Evaluate(
      cluster, stats,
      "import json, sys\n"
      "stats = json.load(open(sys.argv[1]))\n"
      "print(sum(hop['moved'] and hop['from'] == 'n1'\n"
      "  for process in stats['processes'] for hop in process['hops']\n"
      "  if process['command'].startswith('" +
          command + "')))\n");
}

// The pid that `ssictl ps` tells of a command, and where that is.
Line Find(const Cluster& cluster, const std::string& word) {
  std::istringstream list(cluster.Ssictl({"ps"}).out);
  for (std::string text; std::getline(list, text);) {
    std::istringstream words(text);
    Line line;
    std::string home;
    std::string state;
    words >> line.pid >> home >> line.where >> state >> line.hops;
    if (text.find(word) != std::string::npos && state != "guest") {
      return line;
    }
  }
  return {};
}

// Without this, an upper bound on moves would also hold in a cluster that moves
// nothing.
void CheckBalancerUsesNode(const Cluster& cluster) {
  Child job(TwoLoops(cluster, 100'000'000'000, Ssirun()));
  CHECK(cluster.WaitForBodies("n2", 1, 30s));
  job.Kill(SIGTERM);
  CHECK(job.Wait(20s));
}

TEST_CASE("a remote process that mostly waits for home soon returns for good") {
  int delay = GENERATE(500, 5000);
  INFO(delay << " us one way");
  SlowLink way(delay);
  Cluster cluster(2, {"--balance"});
  Job job(cluster, {}, {"python3", "-c", kReader, "100000000"});
  REQUIRE(job.CommandPid() > 0);
  REQUIRE(job.MoveTo("n2"));
  std::string pid = std::to_string(job.CommandPid());
  // A person has put it there: now the balancer may think otherwise.
  REQUIRE(Describe(cluster.Ssictl({"unlock", pid}).status) == "exit 0");
  CHECK(
      Eventually([&] { return Find(cluster, "python3").where == "n1"; }, 15s));
  auto why = cluster.Ssictl({"why", "-v", pid}).out;
  INFO(why);
  CHECK(why.find("of its time waiting for its home node") != std::string::npos);
  // Somebody else needs its CPU: it does not go for that.
  Job busy(cluster, {"--home"}, {"sh", "-c", "while :; do :; done"});
  int hops = Find(cluster, "python3").hops;
  CHECK_FALSE(
      Eventually([&] { return Find(cluster, "python3").hops != hops; }, 5s));
}

TEST_CASE("programs that read files are not delayed by a slow link") {
  int delay = GENERATE(100, 500, 5000);
  INFO(delay << " us one way");
  SlowLink way(delay);
  Cluster cluster(2, {"--balance"});
  TemporaryDirectory native;
  Spawn alone = TwoReaders(cluster, 20'000, {});
  alone.directory = native.path();
  REQUIRE(Describe(RunToEnd(alone, 5min).status) == "exit 0");
  Child job(TwoReaders(cluster, 20'000, Ssirun("stats")));
  CHECK(Describe(job.Wait(5min)) == "exit 0");
  for (const char* file : {"/a", "/b"}) {
    CHECK(ReadAllOf(cluster.directory() + file) ==
          ReadAllOf(native.path() + file));
  }
  // Once each for what /proc does not tell, and back after a look or two.
  CHECK(HopsTo(cluster, "stats", "n2") <= 2);
  CHECK(SecondsAway(cluster, "stats") <= 4);
  CheckBalancerUsesNode(cluster);
}

TEST_CASE("a CPU-bound process also uses a node behind a slow link") {
  SlowLink way(5000);
  CheckBalancerUsesNode(Cluster(2, {"--balance"}));
}

TEST_CASE("a pipeline is not split across a slow link") {
  int delay = GENERATE(500, 5000);
  INFO(delay << " us one way");
  SlowLink way(delay);
  Cluster cluster(2, {"--balance"});
  Spawn spawn = cluster.Ours(Ssirun("stats"));
  spawn.command.insert(
      spawn.command.end(),
      {"sh", "-c", "seq 6000000 | sed s/7/8/ | sort -n -S 64M | tail -n 1"});
  auto run = RunToEnd(spawn, 5min);
  CHECK(Describe(run.status) == "exit 0");
  CHECK(run.out == "6000000\n");
  CHECK(SecondsAway(cluster, "stats") <= 2);
  CheckBalancerUsesNode(cluster);
}

TEST_CASE("a process that forks constantly stays with its children",
          "[sample]") {
  int delay = GENERATE(0, 5000);
  INFO(delay << " us one way");
  SlowLink way(delay);
  Cluster cluster(2, {"--balance"});
  // Two shells on one CPU: both compute and start programs, as make does.
  const std::string shell =
      "i=0; while [ $i -lt 300 ]; do i=$((i + 1)); /bin/true; "
      "j=0; while [ $j -lt 2000 ]; do j=$((j + 1)); done; done";
  Spawn spawn = cluster.Ours(Ssirun("stats"));
  spawn.command.insert(
      spawn.command.end(),
      {"sh", "-c", "(" + shell + ") & (" + shell + ") & wait"});
  CHECK(Describe(RunToEnd(spawn, 5min).status) == "exit 0");
  CHECK(MovesOf(cluster, "stats", "sh") <= 1);
}

}  // namespace
}  // namespace ssi::test
