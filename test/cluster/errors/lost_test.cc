// Tests that a job fails, whatever CMD's status, when one of its processes is
// lost with a node or killed there.
#include <signal.h>

#include <algorithm>
#include <fstream>

#include <catch2/catch.hpp>

#include "cluster/errors/errors_support.h"
#include "cluster/errors/extra_node.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

// Prints one line at its begin, and computes for a minute.
const std::string kLong =
    "mawk 'BEGIN {print \"begun\"; fflush(); for (i = 0; i < 3000000000; i++) "
    "s += i % 7; print s}'";

pid_t FindBelow(pid_t pid, const std::string& name) {
  auto all = DescendantsOf(pid);
  auto found = std::ranges::find_if(
      all, [&name](pid_t one) { return NameOf(one) == name; });
  return found == all.end() ? 0 : *found;
}

std::size_t CountOf(const std::string& text, const std::string& part) {
  std::size_t count = 0;
  for (auto at = text.find(part); at != std::string::npos;
       at = text.find(part, at + 1)) {
    ++count;
  }
  return count;
}

// What is killed on n2.
enum class Loss : std::uint8_t {
  kNode,  // the daemon is killed
  kBody,  // only what computes there, as the kernel does for want of memory
};

// Moves the mawk below `front` to n2, and waits until it computes there. Its
// process id.
pid_t MoveIt(const Cluster& cluster, const Child& front) {
  pid_t pid = 0;
  REQUIRE(Eventually(
      [&] { return (pid = FindBelow(front.pid(), "mawk")) != 0; }, 20s));
  auto moved = cluster.Ssictl({"migrate", std::to_string(pid), "n2"});
  INFO(moved.err);
  REQUIRE(Describe(moved.status) == "exit 0");
  REQUIRE(cluster.SeenComputing("n2"));
  return pid;
}

pid_t LoseIt(const Cluster& cluster, const Child& front, Loss loss) {
  pid_t pid = MoveIt(cluster, front);
  ::kill(
      loss == Loss::kNode ? cluster.daemon("n2") : cluster.Bodies("n2").at(0),
      SIGKILL);
  return pid;
}

void CheckNamedOnce(const std::string& err, pid_t pid) {
  INFO(err);
  CHECK(CountOf(err, "is lost with its work") == 1);
  CHECK_THAT(err, Contains("node n2") &&
                      Contains("process " + std::to_string(pid) + " (mawk"));
}

void CheckLost(const std::string& script, Loss loss, bool ends_later) {
  Cluster cluster;
  Spawn spawn;
  spawn.directory = cluster.directory();
  spawn.out = cluster.directory() + "/out";
  spawn.err = cluster.directory() + "/err";
  std::string stats = cluster.directory() + "/stats";
  Job job(cluster, {"--stats", stats}, {"sh", "-c", script}, spawn);
  pid_t pid = LoseIt(cluster, job.front(), loss);
  if (ends_later) {
    REQUIRE(Eventually(
        [&] {
          return ReadAllOf(spawn.err).find("is lost") != std::string::npos;
        },
        20s));
    CHECK(job.front().Runs());
    std::ofstream(cluster.directory() + "/over") << "";
  }
  CHECK(Describe(job.front().Wait(20s)) == "exit 125");
  CheckNamedOnce(ReadAllOf(spawn.err), pid);
  CHECK_THAT(ReadAllOf(stats),
             Contains("\"exit_status\": 125") &&
                 Contains("\"pid\": " + std::to_string(pid)) &&
                 Contains("\"to\": \"n2\""));
}

TEST_CASE("a pipeline of which the first command is lost has failed",
          "[sample][errors]") {
  CheckLost(kLong + " | cat", Loss::kNode, false);
}

TEST_CASE("a process killed on the remote node counts as lost",
          "[sample][errors]") {
  SECTION("the first command of a pipeline") {
    CheckLost(kLong + " | cat", Loss::kBody, false);
  }
  SECTION("CMD itself") {
    CheckLost("exec " + kLong, Loss::kBody, false);
  }
}

TEST_CASE("a remote process killed from home does not count as lost",
          "[sample][errors]") {
  Cluster cluster;
  Spawn spawn;
  spawn.directory = cluster.directory();
  spawn.out = cluster.directory() + "/out";
  spawn.err = cluster.directory() + "/err";
  Job job(cluster, {}, {"sh", "-c", kLong + " | cat"}, spawn);
  ::kill(MoveIt(cluster, job.front()), SIGKILL);
  CHECK(Describe(job.front().Wait(20s)) == "exit 0");
  CHECK(CountOf(ReadAllOf(spawn.err), "lost") == 0);
}

TEST_CASE("a job fails after a loss even if CMD succeeds", "[sample][errors]") {
  const std::string wait = "; until test -e over; do sleep 0.02; done";
  SECTION("of a grandchild") {
    CheckLost("(" + kLong + " >out; true)" + wait, Loss::kNode, true);
  }
  SECTION("of one that its parent has left behind") {
    CheckLost("(" + kLong + " >out &)" + wait, Loss::kNode, true);
  }
}

// `words` as a caller starts it that ignores the ends of its children.
CommandLine Ignoring(CommandLine words) {
  words.insert(words.begin(), {"/usr/bin/env", "--ignore-signal=CHLD"});
  return words;
}

const std::string kSsirun = std::string(SSI_BIN_DIR) + "/ssirun";

TEST_CASE("killing the home supervisor kills the job on all nodes",
          "[sample][errors]") {
  Cluster cluster;
  std::string stats = cluster.directory() + "/stats";
  CommandLine words = {kSsirun, "--stats", stats,
                       "sh",    "-c",      kLong + " & " + kLong + " & wait"};
  auto spawn = cluster.Ours(GENERATE(true, false) ? Ignoring(words) : words);
  spawn.out = cluster.directory() + "/out";
  spawn.err = cluster.directory() + "/err";
  Child front(spawn);
  (void)MoveIt(cluster, front);
  auto of_it = DescendantsOf(front.pid());
  auto bodies = cluster.Bodies("n2");
  ::kill(ChildrenOf(front.pid()).at(0), SIGKILL);
  CHECK(Describe(front.Wait(20s)) == "exit 125");
  CHECK_THAT(ReadAllOf(spawn.err), Contains("the home supervisor was killed"));
  CHECK(NothingLeftOf(front.pid(), of_it));
  CHECK(NothingLeftOf(front.pid(), bodies));
  CHECK_THAT(ReadAllOf(stats), Contains("\"exit_status\": 125") &&
                                   Contains("\"command\": \"sh -c mawk"));
}

TEST_CASE("a full disk for --stats is reported and CMD's status is kept",
          "[sample][errors]") {
  Cluster cluster(1);
  auto run = RunToEnd(
      cluster.Ours({kSsirun, "--stats", "/dev/full", "sh", "-c", "exit 3"}));
  CHECK(Describe(run.status) == "exit 3");
  CHECK_THAT(run.err, Contains("--stats") && Contains("No space left"));
}

TEST_CASE("a job ends as CMD does where the caller ignores SIGCHLD",
          "[sample][errors]") {
  Cluster cluster;
  // Says what it ignores, and ends with 2.
  const CommandLine command = {"/bin/grep", "-s", "SigIgn", "/proc/self/status",
                               "/nowhere"};
  auto native = RunToEnd(cluster.Ours(Ignoring(command)));
  CHECK_THAT(native.out, Contains("10000"));
  CommandLine words = {kSsirun};
  words.insert(words.end(), command.begin(), command.end());
  auto spawn = cluster.Ours(Ignoring(words));
  spawn.out = cluster.directory() + "/out";
  Child front(spawn);
  CHECK(Describe(front.Wait(20s)) == "exit 2");
  CHECK(ReadAllOf(spawn.out) == native.out);
}

TEST_CASE("ssid and ssictl work when the caller ignores SIGCHLD",
          "[sample][errors]") {
  Cluster cluster(1);
  auto check = RunToEnd(cluster.Ours(
      Ignoring({std::string(SSI_BIN_DIR) + "/ssictl", "check", "--json"})));
  CHECK_THAT(check.out, Contains("\"takes_guests\": true"));
  ExtraNode::Plan plan;
  plan.under = Ignoring({});
  ExtraNode node(cluster, plan);
  node.AwaitUp();
  Spawn spawn;
  spawn.out = cluster.directory() + "/out";
  Job job(cluster, {}, {"sh", "-c", "exec " + kLong}, spawn);
  REQUIRE(Eventually([&] { return ReadAllOf(spawn.out) == "begun\n"; }, 20s));
  REQUIRE(job.CommandPid() > 0);
  REQUIRE(job.MoveTo("n2"));
  REQUIRE(node.Bodies().size() == 1);
  for (pid_t supervisor : ChildrenOf(node.pid())) {
    ::kill(supervisor, SIGKILL);
  }
  CHECK(node.LogSays("was killed (signal 9)"));
  CHECK(Describe(job.front().Wait(20s)) == "exit 125");
}

TEST_CASE("a batch line that loses a process is kept for a rerun",
          "[sample][errors]") {
  Cluster cluster;
  std::string lost = kLong + " | tail -n 1 >last";
  std::ofstream(cluster.directory() + "/jobs") << "echo well\n" << lost << "\n";
  auto spawn =
      cluster.Ours({std::string(SSI_BIN_DIR) + "/ssirun", "-S", "2", "jobs"});
  spawn.out = cluster.directory() + "/out";
  spawn.err = cluster.directory() + "/err";
  Child batch(spawn);
  auto loss = GENERATE(Loss::kNode, Loss::kBody);
  pid_t pid = LoseIt(cluster, batch, loss);
  CHECK(Describe(batch.Wait(20s)) == "exit 1");
  CHECK(ReadAllOf(cluster.directory() + "/jobs.failed") == lost + "\n");
  CHECK(ReadAllOf(spawn.out) == "well\n");
  CheckNamedOnce(ReadAllOf(spawn.err), pid);
}

}  // namespace
}  // namespace ssi::test
