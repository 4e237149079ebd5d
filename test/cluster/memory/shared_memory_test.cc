// Tests remote access to shared memory that stays at home.
#include <fstream>

#include <catch2/catch.hpp>

#include "cluster/descriptors/shared.h"
#include "cluster/memory/sharing.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

TEST_CASE("each instruction does at home what it does natively", "[sample]") {
  const Cluster cluster;
  const StopFile until;
  const std::string stats = until.directory.path() + "/stats";
  Subject subject(&cluster, Mode::kAway, {kTouches, "100", "instructions"},
                  until.spawn, {"--stats", stats});
  CHECK(subject.Await("ok instructions"));
  auto why = [&] {
    return cluster.Ssictl({"why", std::to_string(subject.pid())}).out;
  };
  CHECK(Eventually(
      [&] { return why().contains("its shared memory is at home: "); }, 30s));
  until.Now();
  CheckPassed(subject);
  const auto process = StatsOf(stats);
  CHECK(CallsOf(process, "home", "touch of shared memory") > 1000);
  CHECK(process.hops_size() == 3);  // there, home for the mmap, and back
}

TEST_CASE("shared memory operations that need home are executed there",
          "[sample]") {
  const Cluster cluster(3);
  for (const Mode mode : {Mode::kNative, Mode::kAway, Mode::kHopping}) {
    INFO(NameOfMode(mode));
    const std::string stats = cluster.directory() + "/stats";
    Subject subject(&cluster, mode,
                    {kTouches, mode == Mode::kNative ? "0" : "1", "others"}, {},
                    {"--stats", stats});
    CheckPassed(subject);
    if (mode == Mode::kAway) {
      CHECK(CallsOf(StatsOfJob(stats), "home", "touch of shared memory") > 0);
    }
  }
}

// One knows nothing of ssi, one is away, and one hops.
void CheckLitmus(
    int hops, ClusterWithDirectory::By seen = ClusterWithDirectory::By::kHome) {
  const ClusterWithDirectory shared(seen);
  const Cluster& cluster = shared.cluster;
  const StopFile until;
  const std::string file = shared.directory.path() + "/memory";
  Spawn make;
  make.command = {kLitmus, "0", file, "make"};
  REQUIRE(Describe(RunToEnd(make).status) == "exit 0");
  Subject outsider(nullptr, Mode::kNative, {kLitmus, "150", file, "0"},
                   until.spawn);
  Subject away(&cluster, Mode::kAway, {kLitmus, "0", file, "1"}, {},
               {"--stats", file + ".stats"});
  Subject hopping(&cluster, Mode::kHopping, {kLitmus, "0", file, "2"});
  CHECK(Eventually([&] { return hopping.hops() >= hops; }, 120s));
  const bool is_there = seen == ClusterWithDirectory::By::kAll;
  CHECK(Eventually(
      [&] { return (GuestsWithPagesOf(cluster, "n2", file) > 0) == is_there; },
      30s));
  until.Now();
  for (Subject* member : {&outsider, &away, &hopping}) {
    CheckPassed(*member);
  }
  const auto calls = StatsOf(file + ".stats");
  const auto touches = CallsOf(calls, "home", "touch of shared memory");
  CHECK(CallsOf(calls, "home", "futex") > 0);
  CHECK((is_there ? touches == 0 : touches > 200));
}
TEST_CASE("litmus tests on a file that all nodes see", "[sample]") {
  CheckLitmus(10, ClusterWithDirectory::By::kAll);
}
TEST_CASE("litmus tests with home, remote and hopping members", "[sample]") {
  CheckLitmus(15);
}
TEST_CASE("litmus tests with home, remote and hopping members, long run") {
  CheckLitmus(200);
}

TEST_CASE("the workers of a pool run remotely", "[sample]") {
  SkipTestWithout(kPython);
  const Cluster cluster;
  Spawn spawn;
  spawn.out = cluster.directory() + "/out";
  spawn.directory = cluster.directory();
  Job job(cluster, {}, {kPython, "-c", R"(
import multiprocessing, os
def work(n): return sum(i * i for i in range(n, n + 200000))
want = [work(n) for n in range(8)]
with multiprocessing.Pool(4) as pool:
    while not os.path.exists('enough'):
        assert pool.map(work, range(8), 1) == want
print('good'))"},
          spawn);
  const pid_t parent = job.CommandPid();
  REQUIRE(Eventually([&] { return ChildrenOf(parent).size() == 4; }, 60s));
  Witness witness(cluster, "n2");
  CHECK(Eventually(
      [&] {
        const pid_t worker = ChildrenOf(parent).front();
        cluster.Ssictl({"migrate", std::to_string(worker), "n2"});
        return witness.AwaySeconds() > 0.3;
      },
      60s));
  std::ofstream(cluster.directory() + "/enough") << "\n";
  CHECK(Describe(job.front().Wait(60s)) == "exit 0");
  CHECK(ReadAllOf(spawn.out) == "good\n");
}

TEST_CASE("two outsiders and a remote process write one database", "[sample]") {
  SkipTestWithout(kPython);
  const Cluster cluster;
  auto python = [&cluster](const std::string& text) {
    return std::vector<std::string>{
        kPython, "-c",
        "import sqlite3, sys; db = sqlite3.connect(sys.argv[1], timeout=100, "
        "isolation_level=None)\n" +
            text,
        cluster.directory() + "/db"};
  };
  Subject make(nullptr, Mode::kNative,
               python("db.execute('pragma journal_mode=wal')\n"
                      "db.execute('create table t (n)'); print('PASS')"));
  CheckPassed(make);
  const auto insert = python(R"(
import os
for n in range(40):
    db.execute('insert into t values (?)', (n,))
    sum(range(1000000))
    if n == 20: print('half', flush=True)
    while n == 20 and not os.path.exists(sys.argv[1] + '.seen'):
        sum(range(3000000))
print('PASS'))");
  Subject away(&cluster, Mode::kAway, insert);
  Subject one(nullptr, Mode::kNative, insert);
  Subject two(nullptr, Mode::kNative, insert);
  REQUIRE(Eventually([&] { return away.out().contains("half"); }, 60s));
  Witness witness(cluster, "n2");
  CHECK(Eventually(
      [&] {
        cluster.Ssictl({"migrate", std::to_string(away.pid()), "n2"});
        return witness.AwaySeconds() > 0;
      },
      60s));
  std::ofstream(cluster.directory() + "/db.seen") << "\n";
  for (Subject* writer : {&away, &one, &two}) {
    CheckPassed(*writer);
  }
  Subject read(nullptr, Mode::kNative,
               python("print(*db.execute('select count(*) from t'), "
                      "*db.execute('pragma integrity_check'))"));
  read.End();
  CHECK(read.out() == "(120,) ('ok',)\n");
}

}  // namespace
}  // namespace ssi::test
