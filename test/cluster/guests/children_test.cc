// Tests children of a remote process: they run on its node, and programs that
// they execute start at home.
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>

#include <catch2/catch.hpp>

#include "support/cluster.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

// Forks two, each of which says its number and computes until the file "end" is
// there.
const std::vector<std::string> kTwoChildren = {
    "perl", "-e",
    "$| = 1; for (1, 2) { unless (fork) { print qq($$\\n); until (-e 'end') { "
    "$x = $x * 7 % 1000003 for 1 .. 100000 } "
    "exit 7 } } for (1, 2) { wait; print $? >> 8, ' ', $? & 127, qq(\\n) }"};

std::vector<pid_t> NumbersIn(const std::string& file) {
  std::ifstream stream(file);
  std::vector<pid_t> numbers;
  for (pid_t number = 0; stream >> number;) {
    numbers.push_back(number);
  }
  return numbers;
}

struct Family {
  explicit Family(const Cluster& cluster)
      : spawn(Output(cluster)),
        job(cluster, {"--on", "n2"}, kTwoChildren, spawn) {
    REQUIRE(Eventually([&] { return NumbersIn(spawn.out).size() == 2; }, 20s));
    children = NumbersIn(spawn.out);
  }
  static Spawn Output(const Cluster& cluster) {
    Spawn spawn;
    spawn.directory = cluster.directory();
    spawn.out = cluster.directory() + "/out";
    spawn.err = cluster.directory() + "/err";
    return spawn;
  }

  Spawn spawn;
  Job job;
  std::vector<pid_t> children;
};

TEST_CASE("children of a remote process run on its node", "[sample]") {
  Cluster cluster;
  Witness witness(cluster, "n2");
  Family family(cluster);
  CHECK(cluster.WaitForBodies("n2", 3));
  // At home they are its children, and do nothing.
  for (pid_t child : family.children) {
    CHECK(ParentOf(child) == family.job.CommandPid());
  }
  CHECK(Eventually([&] { return witness.AwaySeconds() > 0.5; }, 30s));
  auto listed = cluster.Ssictl({"ps"});
  CHECK_THAT(listed.out, Contains(std::to_string(family.children[0])));
  CHECK(std::ranges::count(listed.out, '\n') == 4);  // with the headline
  // One is killed at home, one comes home, and ends there.
  ::kill(family.children[0], SIGTERM);
  CHECK(cluster.WaitForBodies("n2", 2));
  CHECK(cluster.Ssictl({"home", std::to_string(family.children[1])}).status ==
        0);
  CHECK(cluster.WaitForBodies("n2", 1));
  std::ofstream(cluster.directory() + "/end") << "";
  CHECK(Describe(family.job.front().Wait(20s)) == "exit 0");
  CHECK_THAT(ReadAllOf(family.spawn.out), Contains("\n0 15\n7 0\n"));
  CHECK(ReadAllOf(family.spawn.err).empty());
  CHECK(cluster.WaitForBodies("n2", 0));
}

TEST_CASE("losing a node kills a whole process tree and is reported",
          "[sample]") {
  Cluster cluster;
  Family family(cluster);
  REQUIRE(cluster.WaitForBodies("n2", 3));
  ::kill(cluster.daemon("n2"), SIGKILL);
  CHECK(Describe(family.job.front().Wait(40s)) == "exit 125");
  CHECK_THAT(ReadAllOf(family.spawn.err),
             Contains(std::to_string(family.children[0])));
  for (pid_t child : family.children) {
    CHECK(::kill(child, 0) != 0);
  }
}

TEST_CASE("a program executed by a remote child starts at home", "[sample]") {
  Cluster cluster;
  Spawn spawn = Family::Output(cluster);
  Job job(cluster, {"--on", "n2"},
          {"sh", "-c",
           "sh -c 'echo $$; until [ -e end ]; do :; done; exit 4'; echo $?"},
          spawn);
  REQUIRE(Eventually([&] { return NumbersIn(spawn.out).size() == 1; }, 20s));
  const pid_t program = NumbersIn(spawn.out)[0];
  CHECK(ParentOf(program) == job.CommandPid());
  CHECK(cluster.WaitForBodies("n2", 1));  // the shell, which waits
  CHECK(Eventually([&] { return StateOf(program) == 'R'; }, 10s));
  std::ofstream(cluster.directory() + "/end") << "";
  CHECK(Describe(job.front().Wait(20s)) == "exit 0");
  CHECK_THAT(ReadAllOf(spawn.out), Contains("\n4\n"));
  CHECK(ReadAllOf(spawn.err).empty());
}

// Half of them exit, half are killed. Whoever is told of an end asks once.
TEST_CASE("a parent at home can reap a child as soon as its pidfd is ready",
          "[sample]") {
  const std::string parent = R"(
import ctypes, os, select, signal, time
poll, children = select.poll(), {}
for i in range(6):
    pid = os.fork()
    while pid == 0:
        if os.path.exists('end') and i % 2:
            os._exit(i)
    fd = ctypes.CDLL(None).syscall(434, pid, 0)  # conda's Python has no pidfd_open
    children[fd] = (pid, i)
    poll.register(fd, select.POLLIN)
    print(pid, flush=True)
while not os.path.exists('end'):
    time.sleep(0.01)
for pid, i in children.values():
    if i % 2 == 0:
        os.kill(pid, signal.SIGKILL)
while children:
    for fd, _ in poll.poll():
        pid, i = children.pop(fd)
        poll.unregister(fd)
        found = os.waitid(os.P_PID, pid, os.WEXITED | os.WNOHANG)
        assert found and found.si_status == (i if i % 2 else 9), (i, found)
)";
  Cluster cluster;
  Spawn spawn = Family::Output(cluster);
  Job job(cluster, {}, {"python3", "-c", parent}, spawn);
  REQUIRE(Eventually([&] { return NumbersIn(spawn.out).size() == 6; }, 20s));
  for (pid_t child : NumbersIn(spawn.out)) {
    CHECK(cluster.Ssictl({"migrate", std::to_string(child), "n2"}).status == 0);
  }
  CHECK(cluster.WaitForBodies("n2", 6));
  std::ofstream(cluster.directory() + "/end") << "";
  CHECK(Describe(job.front().Wait(20s)) == "exit 0");
  CHECK(ReadAllOf(spawn.err).empty());
}

// The hop that the flag `peeks` in guests.list leaves out.
TEST_CASE("a process that has come home reads the memory of its remote child") {
  const std::vector<std::string> command = {"python3", "-c", R"(
import ctypes, os, time
word, copy = ctypes.c_long(1), ctypes.c_long(0)
def wait_for(name):
    while not os.path.exists(name): time.sleep(0.01)
def iovec(value):
    return (ctypes.c_size_t * 2)(ctypes.addressof(value), ctypes.sizeof(value))
child = os.fork()
if child == 0:
    word.value = 2
    os.mkdir("ready")
    wait_for("done")
    os._exit(0)
wait_for("ready"); wait_for("go")
one, flags = ctypes.c_ulong(1), ctypes.c_ulong(0)
print(ctypes.CDLL(None).process_vm_readv(child, iovec(copy), one, iovec(word), one, flags), copy.value)
os.mkdir("done"); os.wait())"};
  const TemporaryDirectory directory;
  std::ofstream(directory.path() + "/go").close();
  Spawn native;
  native.command = command;
  native.directory = directory.path();
  const std::string expected = RunToEnd(native).out;
  REQUIRE(expected == "8 2\n");

  Cluster cluster;
  const Spawn spawn = Family::Output(cluster);
  Job job(cluster, {"--on", "n2"}, command, spawn);
  REQUIRE(cluster.WaitForBodies("n2", 2));
  REQUIRE(job.CommandPid() > 0);
  REQUIRE(job.MoveTo("n1"));
  REQUIRE(cluster.WaitForBodies("n2", 1));
  std::ofstream(cluster.directory() + "/go").close();
  CHECK(Describe(job.front().Wait(20s)) == "exit 0");
  CHECK(ReadAllOf(spawn.out) == expected);
}

}  // namespace
}  // namespace ssi::test
