// Unusual programs and kernels: a migrated process neither hangs nor crashes.
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <regex>

#include <catch2/catch.hpp>

#include "cluster/exact/staged_run.h"
#include "support/environment.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

TEST_CASE("execute-only memory migrates out and back", "[sample]") {
  const Cluster cluster;
  StagedRun run(cluster, {GuestPath("special_memory"), "execute-only"});
  run.MoveTo("n2");
  run.Release("ready");
  run.Await("away");
  run.MoveTo("n1");
  run.Release("away");
  run.CheckEnd();
}

TEST_CASE("a large file is mapped with MAP_POPULATE or MAP_LOCKED",
          "[sample]") {
  const Cluster cluster;
  StagedRun(cluster,
            {GuestPath("special_memory"), GENERATE("populate", "locked")})
      .FinishOnN2();
}

TEST_CASE("a loop over shared memory pays no round trip for each byte",
          "[sample]") {
  const Cluster cluster;
  StagedRun run(cluster, {GuestPath("special_memory"), "sweep"});
  run.FinishOnN2();
  const std::string stats = ReadAllOf(run.directory() + "/stats");
  std::smatch touches;
  REQUIRE(std::regex_search(
      stats, touches,
      std::regex(R"re("touch of shared memory",[^}]*?"count": "(\d+)")re")));
  CHECK(std::stoi(touches[1]) < 5000);  // of 65536 bytes
}

TEST_CASE("shared locks keep their owners and clocks without namespaces",
          "[sample]") {
  const Environment probe("SSI_LOCAL_PROBE", "-mount");
  const Cluster cluster;
  if (!cluster.Ssictl({"nodes", "--json"}).out.contains("\"landlock\"")) {
    SkipTest("this kernel has no Landlock");
  }
  StagedRun(cluster, {GuestPath("shared_locks")}).FinishOnN2();
}

TEST_CASE("a guest survives the signals of a pre-empted Slurm step",
          "[sample]") {
  const Environment latency("SSI_DELAY",
                            "20000");  // its way home outlasts them
  const Cluster cluster;
  StagedRun run(cluster, Python("stage('ready'); stage('done')"));
  run.MoveTo("n2");
  const pid_t daemon = cluster.daemon("n2");
  ::kill(cluster.Bodies("n2").at(0), SIGTERM);
  ::kill(daemon, SIGTERM);
  REQUIRE(Eventually(
      [&] { return cluster.log("n2").contains("leaving the cluster"); }, 60s));
  ::kill(daemon, SIGTERM);
  run.Release("ready");
  run.CheckEnd();
}

TEST_CASE("a process that shares its address space is not migrated",
          "[sample]") {
  const std::string how = GENERATE("vfork", "clone-vm");
  const Cluster cluster;
  StagedRun run(cluster, {GuestPath("odd_processes"), how});
  const pid_t child = DescendantsOf(run.pid()).back();
  const pid_t parent = ParentOf(child);
  auto check_refused = [&cluster](pid_t pid, pid_t other) {
    const Output moved = cluster.Ssictl({"migrate", std::to_string(pid), "n2"});
    CHECK(Describe(moved.status) == "exit 1");
    CHECK_THAT(moved.err, Contains("shares its address space with process " +
                                   std::to_string(other)));
  };
  check_refused(child, parent);
  if (how == "clone-vm") {  // the parent of a vfork cannot even be stopped
    check_refused(parent, child);
  }
  run.Release("ready");
  run.Await("done");
  run.MoveTo("n2");
  run.CheckEnd();
}

TEST_CASE("the supervisor of an adopted process without a first thread ends",
          "[sample]") {
  const Cluster cluster;
  StagedRun run(cluster, {GuestPath("odd_processes"), "first-thread-gone"}, {});
  REQUIRE(Eventually([&] { return StateOf(run.pid()) == 'Z'; }, 60s));
  run.MoveTo("n2");
  pid_t supervisor = 0;
  for (const auto& task : std::filesystem::directory_iterator(
           "/proc/" + std::to_string(run.pid()) + "/task")) {
    supervisor =
        std::max(supervisor, TracerOf(std::stoi(task.path().filename())));
  }
  REQUIRE(supervisor > 0);
  run.Release("ready");
  run.CheckEnd();
  CHECK(Eventually([&] { return StateOf(supervisor) == '-'; }, 60s));
}

// Home stops watching the files that the guest has closed after a second.
TEST_CASE("home is idle while its guest sleeps", "[sample]") {
  const Cluster cluster;
  Job job(cluster, {"--on", "n2"}, {"sleep", "4"});
  REQUIRE(cluster.WaitForBodies("n2", 1));
  REQUIRE(Describe(job.front().Wait(60s)) == "exit 0");
  CHECK(job.front().cpu_seconds() < 0.5);
}

TEST_CASE("a home without futex_waitv sleeps while a call takes long",
          "[sample]") {
  const Cluster cluster;
  auto launcher = StagedRun::Ssirun();
  launcher.insert(
      launcher.begin(),
      {std::string(SSI_BIN_DIR) + "/../tests/without", "futex_waitv"});
  constexpr const char* kScript = R"(
$| = 1;
sub stage { print "$_[0]\n"; select(undef, undef, undef, 0.01) until -e $_[0]; }
stage('ready');
pipe(my $in, my $out) or die;
vec(my $waits_for, fileno($in), 1) = 1;
select($waits_for, undef, undef, 1.5);
stage('done');)";
  StagedRun run(cluster, {"perl", "-e", kScript}, launcher);
  run.MoveTo("n2");
  const pid_t supervisor = DescendantsOf(run.pid()).front();
  const unsigned long before = CpuTicks(supervisor);
  run.Release("ready");
  run.Await("done");
  CHECK(CpuTicks(supervisor) - before < 25);  // of 150
  run.CheckEnd();
}

TEST_CASE("a guest maps a file while its node's daemon is stopped",
          "[sample]") {
  const Cluster cluster;
  StagedRun run(cluster, Python(R"(
import mmap
with open("data", "wb") as data: data.write(b"x" * 900000)
stage("ready")
with open("data") as data:
    print(mmap.mmap(data.fileno(), 0, mmap.MAP_PRIVATE, mmap.PROT_READ)[-3:])
stage("away")
stage("done"))"));
  run.MoveTo("n2");
  REQUIRE(::kill(cluster.daemon("n2"), SIGSTOP) == 0);
  run.Release("ready");
  CHECK_NOTHROW(run.AwaitOnN2("away"));
  ::kill(cluster.daemon("n2"), SIGCONT);
  run.Release("away");
  run.CheckEnd();
}

TEST_CASE("a migration back to a node whose daemon is stopped is aborted") {
  const Cluster cluster(2, {"--grace", "8"});
  StagedRun run(cluster, Python("stage('ready'); stage('done')"));
  run.MoveTo("n2");
  run.MoveTo("n1");
  REQUIRE(::kill(cluster.daemon("n2"), SIGSTOP) == 0);
  const Output moved =
      cluster.Ssictl({"migrate", std::to_string(run.pid()), "n2"}, 40s);
  ::kill(cluster.daemon("n2"), SIGCONT);
  CHECK_THAT(moved.err, Contains("was not moved"));
  run.Release("ready");
  run.CheckEnd();
}

TEST_CASE("a guest with scattered shared memory can leave", "[sample]") {
  const Cluster cluster;
  StagedRun run(cluster, Python(R"(
import ctypes
# The filter merges them into one range, which holds each new mapping, too.
for i in range(40):
    hint = ctypes.c_long(0x7ff000000000 - (i << 39))
    ctypes.CDLL(None).mmap(hint, 4096, 3, 0x21, -1, ctypes.c_long(0))
stage("ready")
stage("done"))"));
  run.MoveTo("n2");
  run.MoveTo("n1");
  run.Release("ready");
  run.CheckEnd();
}

TEST_CASE("a fork that home cannot serve is retried at home", "[sample]") {
  const Cluster cluster;
  auto launcher = StagedRun::Ssirun();
  launcher.insert(launcher.begin(), {"env", "SSI_FAULT=home.forking=fail"});
  StagedRun run(cluster, Python(R"(
stage("ready")
child = os.fork()
if child == 0: os._exit(7)
print(os.wait() == (child, 7 << 8), open("/proc/thread-self/children").read())
stage("done"))"),
                launcher);
  run.FinishOnN2();
}

// Returns 0 if there is none.
pid_t ChildOfAnyThread(pid_t pid) {
  for (const auto& task : std::filesystem::directory_iterator(
           "/proc/" + std::to_string(pid) + "/task")) {
    const auto children = ChildrenOf(std::stoi(task.path().filename()));
    if (!children.empty()) {
      return children[0];
    }
  }
  return 0;
}

TEST_CASE("a process that is killed in a fork leaves no child", "[sample]") {
  const Cluster cluster;
  auto launcher = StagedRun::Ssirun();
  launcher.insert(launcher.begin(), {"env", "SSI_FAULT=home.cloning=stop"});
  const std::string forker = GENERATE("leader", "thread");
  const auto command = Python(R"(
import threading, warnings
warnings.simplefilter("ignore")
def fork():
    if os.fork() == 0: os._exit(0)
stage("ready")
fork() if sys.argv[1] == "leader" else threading.Thread(target=fork).start()
stage("done"))",
                              forker);
  const StagedRun run(cluster, command, launcher);
  run.MoveTo("n2");
  const pid_t supervisor = ChildrenOf(run.pid()).at(0);
  const pid_t parent = ChildrenOf(supervisor).at(0);
  run.Release("ready");
  REQUIRE(Eventually(
      [&] {
        return StateOf(supervisor) == 'T' && ChildOfAnyThread(parent) > 0;
      },
      60s));
  const pid_t child = ChildOfAnyThread(parent);
  ::kill(parent, SIGKILL);
  ::kill(supervisor, SIGCONT);
  CHECK(Eventually([&] { return StateOf(child) == '-'; }, 30s));
  CHECK(Eventually([&] { return StateOf(run.pid()) == 'Z'; }, 30s));
}

TEST_CASE("a job ends if it is killed while it creates its first thread",
          "[sample]") {
  const Cluster cluster;
  auto launcher = StagedRun::Ssirun();
  launcher.insert(launcher.begin(), {"env", "SSI_FAULT=home.new_thread=stop"});
  const StagedRun run(cluster, Python(R"(
import threading
stage("ready")
threading.Thread(target=print).start()
stage("done"))"),
                      launcher);
  run.MoveTo("n2");
  const pid_t supervisor = ChildrenOf(run.pid()).at(0);
  const pid_t process = ChildrenOf(supervisor).at(0);
  const std::string tasks = "/proc/" + std::to_string(process) + "/task";
  run.Release("ready");
  REQUIRE(Eventually(
      [&] {
        return StateOf(supervisor) == 'T' &&
               std::distance(std::filesystem::directory_iterator(tasks), {}) ==
                   2;
      },
      60s));
  ::kill(process, SIGKILL);
  ::kill(supervisor, SIGCONT);
  CHECK(Eventually([&] { return StateOf(run.pid()) == 'Z'; }, 30s));
}

TEST_CASE("a program whose name is not UTF-8 can be asked about", "[sample]") {
  const Cluster cluster(2, {"--balance"});
  const std::string program = cluster.directory() + "/caf\xe9";
  std::filesystem::copy_file(GuestPath("special_memory"), program);
  StagedRun run(cluster, {program, "sweep"});
  run.MoveTo("n2");
  // The answer names the program once the balancer has looked at it.
  Output why;
  CHECK(Eventually(
      [&] {
        why = cluster.Ssictl({"why", "--json", std::to_string(run.pid())});
        return !why.err.empty() || why.out.contains(R"("program": "caf?)");
      },
      60s));
  CHECK(why.err == "");
  run.Release("ready");
  run.CheckEnd();
  CHECK_THAT(ReadAllOf(run.directory() + "/stats"), Contains("caf? sweep"));
}

}  // namespace
}  // namespace ssi::test
