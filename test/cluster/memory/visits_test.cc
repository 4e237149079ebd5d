// Tests that a placed process which now and then needs its shared memory keeps
// computing on its node: by remote access, or by going back after a visit.
#include <catch2/catch.hpp>

#include "cluster/descriptors/shared.h"
#include "cluster/memory/sharing.h"
#include "support/criu.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

// Returns the fraction of the job's CPU time that it used on n2.
double ShareOnN2(const std::string& file) {
  double away = 0;
  double all = 0;
  const wire::JobStats stats = StatsOfJob(file);
  for (const auto& process : stats.processes()) {
    for (const auto& cpu : process.cpu()) {
      all += cpu.user() + cpu.system();
      away += cpu.node() == "n2" ? cpu.user() + cpu.system() : 0;
    }
  }
  return away / all;
}

// Returns whether guests on n2 use half a second of CPU time from now on.
bool ComputesOnN2(const Cluster& cluster) {
  Witness witness(cluster, "n2");
  const double before = witness.AwaySeconds();
  return Eventually([&] { return witness.AwaySeconds() > before + 0.5; }, 30s);
}

// A Python program on n2 that has mapped a file of 1 MB as `memory`.
struct Visitor {
  explicit Visitor(const std::string& text)
      : subject(&cluster, Mode::kAway, {kPython, "-c", R"(
import ctypes, mmap, os, tempfile
until = os.environ['GUEST_UNTIL']
def compute(name=until):
    while not os.path.exists(name): sum(range(1000000))
file = tempfile.TemporaryFile(); file.truncate(1 << 20)
memory = mmap.mmap(file.fileno(), 0)
data = os.urandom(1 << 20)
compute(until + '.begin')
)" + text + "\nprint('PASS')"},
                until.spawn, {"--stats", stats}) {
    REQUIRE(ComputesOnN2(cluster));
    Tell("begin");
  }
  void Tell(const std::string& step) const {
    std::ofstream(until.directory.path() + "/until." + step) << "\n";
  }
  [[nodiscard]] std::string Ask(const std::string& what) const {
    return cluster.Ssictl({what, std::to_string(subject.pid())}).out;
  }
  [[nodiscard]] bool Explains(const std::string& text) const {
    return Eventually([&] { return Ask("why").contains(text); }, 30s);
  }
  void CheckComputesAfter(const std::string& line) {
    CHECK(Eventually([&] { return subject.out().contains(line); }, 60s));
    CHECK(ComputesOnN2(cluster));
    until.Now();
    CheckPassed(subject);
  }

  Cluster cluster;
  StopFile until;
  std::string stats = until.directory.path() + "/stats";
  Subject subject;
};

TEST_CASE("vector and string instructions need no visit", "[sample]") {
  const Cluster cluster(3);
  const std::string guest = std::string(SSI_GUEST_DIR) + "/shared_vectors";
  Subject native(nullptr, Mode::kNative, {guest, "0"});
  CheckPassed(native);
  const StopFile until;
  const std::string stats = until.directory.path() + "/stats";
  Subject away(&cluster, Mode::kAway, {guest, "100"}, until.spawn,
               {"--stats", stats});
  CHECK(ComputesOnN2(cluster));
  until.Now();
  CheckPassed(away);
  CHECK(CallsOf(StatsOf(stats), "home", "touch of shared memory") > 200);
  CHECK(StatsOf(stats).hops_size() == 3);  // there, home for the mmap, and back
  Subject hopping(&cluster, Mode::kHopping, {guest, "1"});
  CheckPassed(hopping);
}

TEST_CASE("a process goes back after a visit for one large copy", "[sample]") {
  SkipTestWithout(kPython);
  Visitor visitor(R"(
memory[:] = data; print('copied', flush=True)
compute(); assert file.read() == data)");
  CHECK(visitor.Explains("returns home: it computes on or copies"));
  visitor.CheckComputesAfter("copied");
  CHECK(ReadAllOf(visitor.stats).contains(R"("instruction")"));
}

TEST_CASE("a process that copies constantly rests during its visits",
          "[sample]") {
  SkipTestWithout(kPython);
  const std::string size = GENERATE("64", "1 << 20");
  Visitor visitor("size = " + size + R"(
import time
end = time.monotonic() + 2
while time.monotonic() < end or not os.path.exists(until + '.enough'):
    memory[:size] = data[:size]
print('copied', flush=True); compute())");
  CHECK(visitor.Explains("goes back to n2 within"));
  visitor.Tell("enough");
  visitor.CheckComputesAfter("copied");
  CHECK(StatsOf(visitor.stats).hops_size() < 26);
}

TEST_CASE("a visit lasts while a robust lock is held, and children follow",
          "[sample]") {
  SkipTestWithout(kPython);
  Visitor visitor(R"(
c = ctypes.CDLL(None); how = ctypes.create_string_buffer(8)
lock = (ctypes.c_char * 64).from_buffer(memory)
c.pthread_mutexattr_setpshared(how, 1); c.pthread_mutexattr_setrobust(how, 1)
assert c.pthread_mutex_init(lock, how) == c.pthread_mutex_lock(lock) == 0
import subprocess
program = subprocess.Popen(['cat'], stdin=subprocess.PIPE)
child = os.fork()
if child == 0: compute(); os._exit(0)
compute(until + '.unlock'); c.pthread_mutex_unlock(lock)
print('unlocked', flush=True)
assert os.waitpid(child, 0)[1] == 0
program.communicate())");
  CHECK(visitor.Explains("cannot go back to n2"));
  CHECK(visitor.Ask("where") == "n1\n");
  CHECK(Eventually(
      [&] { return ChildrenOf(visitor.subject.pid()).size() == 2; }, 30s));
  visitor.Tell("unlock");
  CHECK(Eventually([&] { return visitor.Ask("where") == "n2\n"; }, 30s));
  CHECK(visitor.cluster.WaitForBodies("n2", 2));  // cat stays at home
  visitor.CheckComputesAfter("unlocked");
}

TEST_CASE("bring and lock end the visit of a child that cannot follow yet") {
  SkipTestWithout(kPython);
  Visitor visitor(R"(
c = ctypes.CDLL(None); how = ctypes.create_string_buffer(8)
c.pthread_mutexattr_setpshared(how, 1); c.pthread_mutexattr_setrobust(how, 1)
def take(at):
    lock = (ctypes.c_char * 64).from_buffer(memory, at)
    assert c.pthread_mutex_init(lock, how) == c.pthread_mutex_lock(lock) == 0
    return lock
first = take(0)
if os.fork() == 0: take(64); compute(); os._exit(0)
c.pthread_mutex_unlock(first); os.wait())");
  const pid_t parent = visitor.subject.pid();
  REQUIRE(Eventually([&] { return !ChildrenOf(parent).empty(); }, 30s));
  const std::string child = std::to_string(ChildrenOf(parent).front());
  auto is_blocked = [&] {
    return visitor.cluster.Ssictl({"why", child})
        .out.contains("cannot go back");
  };
  REQUIRE(Eventually(is_blocked, 30s));
  SECTION("bring") {
    visitor.cluster.Ssictl({"bring"});
  }
  SECTION("lock") {
    visitor.cluster.Ssictl({"lock", child});
  }
  CHECK_FALSE(Eventually(is_blocked, 1s));
  visitor.until.Now();
  CheckPassed(visitor.subject);
}

// Reads and writes the job's database at home, from its first commit on.
constexpr const char* kDatabaseNeighbour = R"(
import os, sqlite3, sys, time
db = sqlite3.connect(sys.argv[1], timeout=60, isolation_level=None)
db.execute('pragma journal_mode=wal'); db.execute('create table notes(n)')
print('ready', flush=True); seen = set(); notes = 0
while not os.path.exists(os.environ['GUEST_UNTIL']):
    time.sleep(0.05)
    if db.execute('pragma table_info(results)').fetchall():
        (n, last), = db.execute('select count(*), max(step) from results')
        assert n == 0 or (last == n - 1 and n >= max(seen, default=0))
        seen.add(n); notes += 1; db.execute('insert into notes values(?)', (n,))
        if notes % 10 == 0: db.execute('pragma wal_checkpoint').fetchall()
assert len(seen) > 2
assert db.execute('select count(*) from notes').fetchall() == [(notes,)]
print('PASS'))";

void CheckCommitsAway(std::vector<std::string> options) {
  SkipTestWithout(kPython);
  const Cluster cluster;
  const StopFile until;
  const std::string job = std::string(SSI_SOURCE_DIR) + "/bench/sqlite_job.py";
  const std::string db = until.directory.path() + "/db";
  Subject native(nullptr, Mode::kNative,
                 {kPython, job, db + ".native", "20", "3000000"});
  REQUIRE(Describe(native.End(100s)) == "exit 0");
  Subject neighbour(nullptr, Mode::kNative,
                    {kPython, "-c", kDatabaseNeighbour, db}, until.spawn);
  REQUIRE(neighbour.Await("ready"));
  Witness witness(cluster, "n2");
  options.insert(options.end(), {"--on", "n2", "--stats", db + ".stats"});
  Spawn spawn;
  spawn.out = db + ".out";
  Job away(cluster, options, {kPython, job, db, "20", "3000000"}, spawn);
  CHECK(Describe(away.front().Wait(100s)) == "exit 0");
  until.Now();
  CheckPassed(neighbour);
  CHECK(ReadAllOf(spawn.out) == native.out());
  CHECK(witness.AwaySeconds() > 0.5);
  CHECK(ShareOnN2(db + ".stats") >= 0.9);
}
TEST_CASE("commits to SQLite in WAL mode need few visits", "[sample]") {
  CheckCommitsAway({});
}
TEST_CASE("commits to SQLite in WAL mode need few visits with checkpoints") {
  CriuOrSkip();
  const TemporaryDirectory store;
  CheckCommitsAway({"--checkpoint", store.path() + "/saved"});
}

}  // namespace
}  // namespace ssi::test
