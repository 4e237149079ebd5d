// Tests exec-time placement and its queue with real programs: they run
// elsewhere or wait, and neither the waiting nor the tracing changes what they
// do.
#include <signal.h>

#include <algorithm>
#include <fstream>

#include <catch2/catch.hpp>

#include "cluster/steer/on_node.h"
#include "support/cluster.h"
#include "support/criu.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

// About 0.3 s. Its argument varies the result.
const std::string kSum =
    "mawk 'BEGIN {for (i = 0; i < 5000000 + ARGV[1]; i++) s = (s * 31 + i) % "
    "1000003; print s}'";
const std::string kEndless = "mawk 'BEGIN {for (;;);}'";
const std::vector<std::string> kLoginNode = {"--balance", "--login-node"};

// Returns the CPU seconds that were used on n2.
double CompareWithNative(const Cluster& cluster, const std::string& script,
                         std::vector<std::string> options = {}) {
  const TemporaryDirectory directory;
  Spawn native;
  native.command = {"bash", "-c", script};
  native.directory = directory.path();
  const Output expected = RunToEnd(native, 2min);
  INFO(expected.err);
  REQUIRE(Describe(expected.status) == "exit 0");

  Witness witness(cluster, "n2");
  options.insert(options.begin(), std::string(SSI_BIN_DIR) + "/ssirun");
  options.insert(options.end(), {"bash", "-c", script});
  const Output actual = RunToEnd(cluster.Ours(options), 2min);
  INFO(actual.err);
  CHECK(Describe(actual.status) == "exit 0");
  CHECK(actual.out == expected.out);
  return witness.AwaySeconds();
}

// The loops that are in a ptrace stop, and have hardly run.
std::vector<pid_t> HeldLoops(Job& job) {
  std::vector<pid_t> held = DescendantsOf(job.CommandPid());
  std::erase_if(held, [](pid_t pid) {
    return NameOf(pid) != "mawk" || StateOf(pid) != 't' || CpuTicks(pid) > 1;
  });
  return held;
}

TEST_CASE("tasks leave an idle login node and give the native results",
          "[sample]") {
  const Cluster cluster(2, kLoginNode);
  CHECK(CompareWithNative(cluster,
                          "seq 6 | xargs -P6 -n1 " + kSum + " | sort") > 0.2);
}

TEST_CASE("forked workers leave a login node") {
  const Cluster cluster(2, kLoginNode);
  CHECK(CompareWithNative(cluster, R"(python3 -c '
from multiprocessing import Pool
def work(n): return sum(i * i % 7 for i in range(2000000 + n))
with Pool(6) as pool: print(pool.map(work, range(12)))')") > 0.2);
}

TEST_CASE("programs wait for a worker, take signals, and run when one comes",
          "[sample]") {
  const Cluster cluster(2, kLoginNode);
  REQUIRE(Describe(OnNode(cluster, "n2", {"block"}).status) == "exit 0");
  Job job(cluster, {},
          {"bash", "-c", "for i in {1..16}; do " + kEndless + " & done; wait"});
  REQUIRE(Eventually(
      [&] {
        return HeldLoops(job).size() >= 6 &&
               cluster.Ssictl({"ps"}).out.contains("waiting");
      },
      30s));

  const pid_t killed = HeldLoops(job).back();
  CHECK_THAT(cluster.Ssictl({"why", std::to_string(killed)}).out,
             Catch::Contains("for a CPU"));
  ::kill(killed, SIGTERM);
  CHECK(Eventually([&] { return StateOf(killed) == '-'; }, 10s));

  const pid_t locked = HeldLoops(job).back();
  cluster.Ssictl({"lock", std::to_string(locked)});
  CHECK(Eventually(
      [&] { return TracerOf(locked) == 0 && UserTicks(locked) > 5; }, 10s));
  ::kill(locked, SIGKILL);

  CHECK(cluster.Bodies("n2").empty());
  Witness witness(cluster, "n2");
  OnNode(cluster, "n2", {"noblock"});
  CHECK(Eventually([&] { return witness.AwaySeconds() > 0.1; }, 30s));
}

TEST_CASE("a job that fits on an idle home is not traced", "[sample]") {
  const Cluster cluster(2, {"--balance"});
  CompareWithNative(
      cluster,
      kSum + " 1; grep -h TracerPid /proc/$$/status /proc/self/status; true");
}

TEST_CASE("a followed parent notices nothing, and its children can use ptrace",
          "[sample]") {
  SkipTestWithout("strace");
  const Cluster cluster(2, kLoginNode);
  CHECK(CompareWithNative(cluster,
                          "set -e; seq 3 | xargs -P3 -n1 " + kSum + R"( | sort
strace -f -o /dev/null sh -c '/bin/echo traced; true'
python3 -c '
import ctypes, os, select, threading
poll, done = select.epoll(), ctypes.create_string_buffer(64)
os.fork() or os._exit(0)
print(ctypes.CDLL(None).epoll_wait(poll.fileno(), done, 1, 200), flush=True)
threading.Thread(target=os.execlp, args=("echo", "echo", "from a thread")).start()
threading.Event().wait()'
for i in {1..20}; do timeout -s KILL --foreground 0.03 sh -c 'while :; do (:); done' | cat; done)") >
        0);
}

TEST_CASE("a compiler driver is followed though it names the sanitizers") {
  SkipTestWithout("gcc");
  const Cluster cluster(2, kLoginNode);
  Job job(cluster, {},
          {"gcc", "-wrapper", "sh,-c,sleep 60", "-E", "-xc", "/dev/null"});
  CHECK(Eventually([&] { return TracerOf(job.CommandPid()) > 0; }, 10s));
}

TEST_CASE("a waiting program gets a signal that its main thread blocks") {
  const Cluster cluster(2, kLoginNode);
  REQUIRE(Describe(OnNode(cluster, "n2", {"block"}).status) == "exit 0");
  Job job(cluster, {}, {"python3", "-c", R"(
import os, signal, threading
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
threading.Thread(target=lambda: os._exit(signal.sigwait([signal.SIGTERM]))).start()
while True: pass)"});
  REQUIRE(Eventually(
      [&] { return cluster.Ssictl({"ps"}).out.contains("waiting"); }, 30s));
  job.front().Kill(SIGTERM);
  CHECK(Describe(job.front().Wait(10s)) == "exit 15");
}

TEST_CASE("a program that cannot migrate does not wait for a worker") {
  const Cluster cluster(2, kLoginNode);
  REQUIRE(Describe(OnNode(cluster, "n2", {"block"}).status) == "exit 0");
  CompareWithNative(cluster, R"(python3 -c '
import ctypes, time
io_setup = 206
assert ctypes.CDLL(None).syscall(io_setup, 1, ctypes.byref(ctypes.c_long())) == 0
while time.process_time() < 2: sum(range(100000))')");
}

TEST_CASE("the command of a nested ssirun is followed") {
  const Cluster cluster(2, kLoginNode);
  Job job(cluster, {},
          {"sh", "-c", R"(
while grep -q 'TracerPid:.0' /proc/$$/status; do :; done
exec "$0" xargs -a /dev/null sleep 60)",
           std::string(SSI_BIN_DIR) + "/ssirun"});
  CHECK(Eventually(
      [&] {
        const pid_t pid = job.CommandPid();
        return NameOf(pid) == "xargs" && TracerOf(pid) > 0;
      },
      10s));
}

TEST_CASE("no waiting program takes the place of one that is brought home") {
  const Cluster cluster(2, kLoginNode);
  Job job(cluster, {},
          {"bash", "-c", "for i in {1..16}; do " + kEndless + " & done; wait"});
  Witness witness(cluster, "n2");
  REQUIRE(Eventually([&] { return witness.AwaySeconds() > 0.2; }, 30s));
  REQUIRE(Describe(cluster.Ssictl({"bring"}).status) == "exit 0");
  CHECK(Eventually([&] { return TracerOf(job.CommandPid()) == 0; }, 10s));
  CHECK(cluster.WaitForBodies("n2", 0));
}

TEST_CASE("a wait that tracing has interrupted goes on after a restart") {
  CriuOrSkip();
  const Cluster cluster(2, kLoginNode);
  const std::string saved = cluster.directory() + "/saved";
  Job job(cluster, {"--checkpoint", saved}, {"python3", "-c", R"(
import ctypes, os
libc = ctypes.CDLL(None)
libc.prctl(15, b"poller")  # PR_SET_NAME
os._exit(7 + libc.poll(None, 0, 8000)))"});
  REQUIRE(Eventually(
      [&] {
        return std::ranges::any_of(
            DescendantsOf(job.front().pid()), [](pid_t pid) {
              return NameOf(pid) == "poller" && TracerOf(pid) == 0;
            });
      },
      30s));
  REQUIRE(
      Describe(cluster.Ssictl({"checkpoint", std::to_string(job.front().pid())})
                   .status) == "exit 0");
  REQUIRE(Describe(job.front().Wait(30s)) == "exit 7");
  const Output again =
      RunToEnd(cluster.Ours({std::string(SSI_BIN_DIR) + "/ssirun", "--restart",
                             saved, "--rollback"}),
               1min);
  INFO(again.err);
  CHECK(Describe(again.status) == "exit 7");
}

TEST_CASE("a pipeline of five ends with two free CPUs") {
  const Cluster cluster(
      2, GENERATE(std::vector<std::string>{"--balance"}, kLoginNode));
  CHECK(
      CompareWithNative(
          cluster,
          R"(stage() { exec mawk '{for (i = 0; i < 900; i++) s = (s * 31 + $1) % 1000003; print s}'; }
seq 40000 | stage | stage | stage | stage | stage | cksum)") > 0.2);
}

TEST_CASE(
    "clients that a server answers only together end with two free CPUs") {
  const Cluster cluster(2, kLoginNode);
  const std::string spins = GENERATE("0", "1");
  CHECK(CompareWithNative(cluster, "python3 - " + spins + R"( <<'END'
import socket, subprocess, sys
server = socket.create_server(("127.0.0.1", 0))
client = f"""import select, socket
sum(range(20000000))
link = socket.create_connection({server.getsockname()})
while {sys.argv[1]} and not select.select([link], [], [], 0)[0]: sum(range(1000000))
print(link.recv(1))
"""
clients = [subprocess.Popen([sys.executable, "-c", client]) for _ in range(6)]
for link in [server.accept()[0] for _ in clients]: link.send(b"x")
print([one.wait() for one in clients])
END)") > 0.2);
}

TEST_CASE("eight MPI ranks end with two free CPUs") {
  SkipTestWithout("mpirun.openmpi");
  const Cluster cluster(
      2, GENERATE(std::vector<std::string>{"--balance"}, kLoginNode));
  CompareWithNative(
      cluster,
      R"(mpirun.openmpi --allow-run-as-root --oversubscribe -np 8 /usr/bin/python3 -c '
from mpi4py.MPI import COMM_WORLD as world
total = world.allreduce(sum(range(20000000 + world.rank)))
world.rank or print(total)')");
}

TEST_CASE("MPI ranks that do not read each other's memory leave a login node") {
  SkipTestWithout("mpirun.openmpi");
  const Cluster cluster(2, kLoginNode);
  CHECK(CompareWithNative(cluster, R"(
export OMPI_MCA_btl_vader_single_copy_mechanism=none OMPI_MCA_smsc=^cma UCX_TLS=^cma
mpirun.openmpi --allow-run-as-root --oversubscribe --bind-to none -np 8 /usr/bin/python3 -c '
from mpi4py.MPI import COMM_WORLD as world
total = world.allreduce(sum(range(100000000 + world.rank)))
world.rank or print(total)')") > 0.2);
}

TEST_CASE(
    "a job with waiting programs can be checkpointed, and is placed "
    "afterwards") {
  CriuOrSkip();
  const Cluster cluster(2, kLoginNode);
  const std::string script = "seq 24 | xargs -P12 -n1 " + kSum + " | sort >";
  Job job(cluster, {"--checkpoint", cluster.directory() + "/saved"},
          {"bash", "-c", script + "actual"});
  for (int i = 0; i < 2; ++i) {
    Witness witness(cluster, "n2");
    REQUIRE(Eventually(
        [&] {
          return witness.AwaySeconds() > 0.2 &&
                 cluster.Ssictl({"ps"}).out.contains("waiting");
        },
        30s));
    const Output saved =
        cluster.Ssictl({"checkpoint", std::to_string(job.front().pid())});
    INFO(saved.err);
    CHECK(Describe(saved.status) == "exit 0");
  }
  CHECK(Describe(job.front().Wait(2min)) == "exit 0");
  Spawn native;
  native.command = {"bash", "-c", script + "&1"};
  CHECK(ReadAllOf(cluster.directory() + "/actual") ==
        RunToEnd(native, 2min).out);
}

}  // namespace
}  // namespace ssi::test
