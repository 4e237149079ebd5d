// Tests that write-behind and the read cache stay on beside shared directories
// and shared memory, and that nobody can observe them through those.
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "cluster/exact/staged_run.h"
#include "support/environment.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Words = std::vector<std::string>;

void RequireReadCache() {
  if (::access("/dev/fuse", R_OK | W_OK) != 0) {
    SkipTest("this user may not open /dev/fuse");
  }
}

// Runs guests/side_channels on a slow link, or natively without `cluster`.
void RunRace(const std::string& directory, const Cluster* cluster, Words race) {
  namespace fs = std::filesystem;
  for (const auto& top : {directory, directory + "/shared"}) {
    for (const auto& entry : fs::directory_iterator(top)) {
      if (entry.path().filename() != "shared") {
        fs::remove(entry);
      }
    }
  }
  for (const char* name : {"/shared/to-peer", "/shared/to-guest"}) {
    std::ofstream(directory + name) << std::string(8, '\0');
  }
  race[0] = GuestPath(race[0]);
  const auto spawn = [&](const std::string& role) {
    Spawn one;
    one.command = race;
    one.command.insert(one.command.begin() + 1, role);
    if (cluster != nullptr && role == "guest") {
      one.command.insert(one.command.begin(), StagedRun::Ssirun()[0]);
      one = cluster->Ours(one.command);
    }
    one.directory = directory;
    one.out = directory + "/" + role + ".out";
    one.err = directory + "/" + role + ".err";
    return one;
  };
  Child peer(spawn("peer"));
  Child guest(spawn("guest"));
  for (const std::string stage : {"ready", "done"}) {
    REQUIRE(Eventually(
        [&] {
          return ReadAllOf(directory + "/guest.out").contains(stage) ||
                 guest.Wait(0s);
        },
        30s));
    REQUIRE(ReadAllOf(directory + "/guest.err") == "");
    if (cluster != nullptr && stage == "ready") {
      (void)cluster->Ssictl({"migrate", std::to_string(guest.pid()), "n2"});
    }
    REQUIRE((cluster == nullptr || cluster->WaitForBodies("n2", 1)));
    std::ofstream(directory + "/" + stage).close();
  }
  CHECK(Describe(guest.Wait(30s)) == "exit 0");
  CHECK(Describe(peer.Wait(30s)) == "exit 0");
  CHECK(ReadAllOf(directory + "/peer.out") == "");
}

void CheckRace(const Words& race) {
  CAPTURE(race);
  const TemporaryDirectory directory;
  std::filesystem::create_directory(directory.path() + "/shared");
  RunRace(directory.path(), nullptr, race);
  const Environment latency("SSI_DELAY", "2000");
  const Cluster cluster(2, {"--shared", directory.path() + "/shared"});
  RunRace(directory.path(), &cluster, race);
}

std::vector<Words> RacesOf(const std::string& access) {
  return {{"side_channels", access, "data", "self", "late"},
          {"side_channels", access, "data", "thread", "early"},
          {"side_channels", access, "data", "child", "late"},
          {"side_channels", access, "name", "self", "early"},
          {"side_channels", access, "mapping", "self", "early"},
          {"side_channels_static", access, "data", "thread", "early"},
          {"side_channels_static", access, "name", "self", "early"}};
}

TEST_CASE("a release waits for write-behind", "[sample]") {
  CheckRace(GENERATE(from_range(RacesOf("write"))));
}

TEST_CASE("a cached read after an acquire is current", "[sample]") {
  RequireReadCache();
  CheckRace(GENERATE(from_range(RacesOf("read"))));
}

TEST_CASE("a mapped copy after an acquire is current", "[sample]") {
  CheckRace({"side_channels", "map", GENERATE("name", "data"), "self", "late"});
}

// Runs `before` at home and `away` on n2, where the program must stay. Returns
// the reads and writes that reached home, with their fences.
int CountAtHome(const std::string& before, const std::string& away) {
  const TemporaryDirectory shared;
  const TemporaryDirectory fixed;
  std::ofstream(fixed.path() + "/in") << "static";
  const Cluster cluster(2,
                        {"--shared", shared.path(), "--shared", fixed.path()});
  const std::string script = "fixed = '" + fixed.path() + R"(/in'
import mmap, threading
home, shared = os.getcwd(), sys.argv[1]
for top in home, shared:
    with open(top + "/in", "w") as f: f.write("0123456789" * 20000)
def reader(top): return os.open(top + "/in", os.O_RDONLY)
def writer(top): return os.open(top + "/log", os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
def copy(source, target, between=lambda: 0):
    for i in range(2000): os.write(target, os.read(source, 7)); between()
    assert os.fstat(target).st_size == 14000
def stream(): copy(reader(home), writer(home))
)" + before + "\nstage('ready')\n" +
                             away + "\nstage('done')";
  Words ssirun = StagedRun::Ssirun();
  ssirun.push_back("--dfsa-static=" + fixed.path());
  StagedRun run(cluster, Python(script, shared.path()), ssirun);
  run.StayOnN2();
  Spawn count;
  count.command = Python(R"(
import json
print(sum(int(c["count"]) for p in json.load(open(sys.argv[1]))["processes"]
          for c in p["home_calls"] if c["name"] in ("read", "write")))
)",
                         run.directory() + "/stats");
  return std::stoi(RunToEnd(count).out);
}

TEST_CASE("streams need few fences", "[sample]") {
  RequireReadCache();
  const auto pattern = GENERATE(values<Words>({
      {"", "stream()"},
      {"",
       "a = reader(home)\n"
       "def drop(): os.posix_fadvise(a, 0, 0, os.POSIX_FADV_DONTNEED)\n"
       "copy(a, writer(shared), drop)"},
      {"", "copy(reader(home), writer(shared))"},
      {"a, b = reader(home), writer(shared)", "copy(a, b)"},
      {"a, b = reader(shared), writer(home)", "copy(a, b)"},
      {"os.chdir(shared); a = reader(home)",
       "[os.stat('in') for i in range(9)]; copy(a, writer(home))"},
      {"idle = reader(shared), writer(shared)", "stream()"},
      {"",
       "t = threading.Thread(target=stream); os.read(reader(shared), 1)\n"
       "t.start(); t.join()"},
      {"",
       "mmap.mmap(reader(shared), 0, prot=mmap.PROT_READ).close(); stream()"},
      {"",
       "m = mmap.mmap(reader(home), 0, prot=mmap.PROT_READ)\n"
       "f = os.open(fixed, os.O_RDONLY)\n"
       "copy(reader(home), writer(home), lambda: os.read(f, 1))"},
      {"m = mmap.mmap(os.open(shared + '/in', os.O_RDWR), 0)",
       "m[0] = 1; m.close(); stream()"},
      {"import multiprocessing; lock = multiprocessing.Lock()",
       "with lock: stream()"},
      {"m = mmap.mmap(-1, 4096)", "m[:] = bytes(4096); stream(); print(m[0])"},
  }));
  CAPTURE(pattern);
  CHECK(CountAtHome(pattern[0], pattern[1]) < 200);
}

TEST_CASE("the worker of a pool has write-behind", "[sample]") {
  const Cluster cluster;
  StagedRun run(cluster, Python(R"(
import multiprocessing
def work():
    with open("worker", "w") as f: f.write(str(os.getpid()))
    stage("ready")
    with open("result", "wb", 0) as f:
        for i in range(2471): f.write(bytes(8192))
    stage("done")
with multiprocessing.get_context("fork").Pool(1) as pool: pool.apply(work)
print(os.stat("result").st_size))"));
  (void)cluster.Ssictl(
      {"migrate", ReadAllOf(run.directory() + "/worker"), "n2"});
  run.Release("ready");
  run.AwaitOnN2("done");
  run.CheckEnd();
  Spawn count;
  count.command = Python(R"(
import json
print(sum(int(c["answered_there"]) for p in json.load(open(sys.argv[1]))["processes"]
          for c in p["calls"] if c["name"] == "write"))
)",
                         run.directory() + "/stats");
  const int waited = 2471 - std::stoi(RunToEnd(count).out);
  CHECK(waited <= 100);
}

TEST_CASE("alternation costs no more than forwarding", "[sample]") {
  RequireReadCache();
  CHECK(CountAtHome("", R"(
a, b = reader(home), reader(shared)
for i in range(500): assert os.read(a, 7) == os.read(b, 7))") < 520);
}

TEST_CASE("a shared directory shows a process its own write-behind",
          "[sample]") {
  const Environment latency("SSI_DELAY", "2000");
  (void)CountAtHome("os.chdir(shared)", R"(
log = writer(home)
os.write(log, b"."); os.rename(home + "/log", "moved")
for size in range(2, 60):
    os.write(log, b"."); assert os.stat("moved").st_size == size
again = os.open("moved", os.O_RDONLY)
for size in range(60, 80):
    os.write(log, b"."); assert len(os.pread(again, 99, 0)) == size
other = writer(home)
os.rename(home + "/log", "moved"); again = os.open("moved", os.O_RDONLY)
for size in range(20):
    os.write(other, b"."); assert os.read(again, 9) == b"."
)");
}

}  // namespace
}  // namespace ssi::test
