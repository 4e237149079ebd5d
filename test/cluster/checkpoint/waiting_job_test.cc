// Tests checkpoints that have to wait for the job's processes to come home or
// to leave a system call.
#include <signal.h>

#include <algorithm>
#include <chrono>
#include <fstream>

#include <catch2/catch.hpp>

#include "support/cluster.h"
#include "support/criu.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

constexpr const char* kWaits = R"(
import mmap, os, select, threading, time
shared = mmap.mmap(-1, 4096, prot=7)  # keeps it at home
out, into = os.pipe()
def poll():
    waiter = select.poll()
    waiter.register(out, select.POLLIN)
    print("poll", waiter.poll(3600000) != [], flush=True)
def epoll():
    waiter = select.epoll()
    waiter.register(out, select.EPOLLIN)
    print("epoll", waiter.poll(3600) != [], flush=True)
threads = [threading.Thread(target=wait) for wait in (poll, epoll)]
for thread in threads:
    thread.start()
    time.sleep(0.2)
open("begun", "w")
while not os.path.exists("saved"):
    sum(range(100000))
os.write(into, b"x")
for thread in threads:
    thread.join()
os._exit(5)
)";

// A refused migration leaves a thread traced while it is in a timed wait. A
// checkpoint must not wait for that timeout.
TEST_CASE("a job is saved while its threads wait", "[sample]") {
  const std::string criu = CriuOrSkip();
  Cluster cluster;
  TemporaryDirectory directory;
  std::ofstream(directory.path() + "/waits.py") << kWaits;
  Spawn spawn;
  spawn.directory = directory.path();
  spawn.out = directory.path() + "/out";
  spawn.err = directory.path() + "/err";
  spawn.environment = cluster.environment();
  spawn.environment["SSI_CRIU"] = criu;  // HOME is another one there
  spawn.command = {std::string(SSI_BIN_DIR) + "/ssirun",
                   "--checkpoint",
                   "checkpoints",
                   "--every",
                   "0",
                   "python3",
                   "waits.py"};
  Child front(spawn);
  REQUIRE(Eventually(
      [&] { return std::ifstream(directory.path() + "/begun").good(); }, 30s));
  const std::vector<pid_t> all = DescendantsOf(front.pid());
  const auto python = std::ranges::find_if(
      all, [](pid_t pid) { return NameOf(pid).starts_with("python3"); });
  REQUIRE(python != all.end());
  const Output moved =
      cluster.Ssictl({"migrate", std::to_string(*python), "n2"});
  CHECK_THAT(moved.err, Catch::Contains("shared writable mapping"));
  const Output saved =
      cluster.Ssictl({"checkpoint", std::to_string(front.pid())}, 90s);
  INFO(saved.out << saved.err);
  CHECK(Describe(saved.status) == "exit 0");
  std::ofstream(directory.path() + "/saved") << "";
  CHECK(Describe(front.Wait(30s)) == "exit 5");
  const std::string out = ReadAllOf(spawn.out);
  CHECK_THAT(out,
             Catch::Contains("poll True") && Catch::Contains("epoll True"));
}

// Migrates the job's process of this name, and returns its pid.
pid_t MoveNamed(const Cluster& cluster, const Child& front,
                const std::string& name, const std::string& node) {
  std::vector<pid_t> found;
  REQUIRE(Eventually(
      [&] {
        found = DescendantsOf(front.pid());
        std::erase_if(found, [&](pid_t pid) { return NameOf(pid) != name; });
        return !found.empty() &&
               cluster.Ssictl({"migrate", std::to_string(found[0]), node})
                       .status == 0;
      },
      30s));
  REQUIRE(cluster.SeenComputing(node));
  return found[0];
}

constexpr const char* kExitsDuringRecall = R"sh(
perl -e 'until (-e "end") { $n++ for 1 .. 1e5 } open(my $file, ">", "survived")' >/dev/null 2>&1 &
exec python3 -c 'while True: pass'
)sh";

TEST_CASE("a command may exit while a checkpoint recalls its children",
          "[sample]") {
  const std::string criu = CriuOrSkip();
  const Cluster cluster(3);
  const TemporaryDirectory directory;
  Spawn spawn =
      cluster.Ours({std::string(SSI_BIN_DIR) + "/ssirun", "--checkpoint",
                    "saved", "--every", "0", "sh", "-c", kExitsDuringRecall});
  spawn.directory = directory.path();
  spawn.environment["SSI_CRIU"] = criu;
  spawn.environment["MALLOC_PERTURB_"] = "85";  // exposes use after free
  Child front(spawn);
  const pid_t command = MoveNamed(cluster, front, "python3", "n2");
  MoveNamed(cluster, front, "perl", "n3");
  const std::vector<pid_t> supervisors = ChildrenOf(cluster.daemon("n3"));
  for (const pid_t supervisor : supervisors) {
    ::kill(supervisor, SIGSTOP);
  }
  Child saving(cluster.Ours({std::string(SSI_BIN_DIR) + "/ssictl", "checkpoint",
                             std::to_string(front.pid())}));
  CHECK(cluster.WaitForBodies("n2", 0));
  ::kill(command, SIGKILL);
  CHECK(Eventually([&] { return ::kill(command, 0) != 0; }, 30s));
  for (const pid_t supervisor : supervisors) {
    ::kill(supervisor, SIGCONT);
  }
  CHECK(Describe(saving.Wait(30s)) == "exit 1");
  std::ofstream(directory.path() + "/end") << "";
  CHECK(Describe(front.Wait(30s)) == "signal 9");
  CHECK(Eventually(
      [&] { return std::ifstream(directory.path() + "/survived").good(); },
      30s));
}

}  // namespace
}  // namespace ssi::test
