// Tests faults during and after whole-job migration. The job continues at the
// source or ends with a message. It never runs twice or vanishes silently.
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "cluster/channel/behind_proxy.h"
#include "cluster/whole/whole_job.h"
#include "support/criu.h"
#include "support/environment.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

constexpr auto kLimit = 60s;

// Each line is written by whoever runs, once; who runs twice writes one twice.
constexpr const char* kCounter =
    "exec >>lines; n=0; until test -e end; do n=$((n + 1)); echo $n; "
    "sleep 0.01; done; echo all $n; exit 4";

class Counter {
 public:
  explicit Counter(const SharedCluster& cluster,
                   const std::vector<std::string>& options = {})
      : directory_(cluster.directory()),
        job_(*cluster, Command(directory_), options) {
    REQUIRE(Eventually([this] { return Lines().size() > 5; }, kLimit));
  }
  WholeJob& operator*() { return job_; }
  WholeJob* operator->() { return &job_; }

  [[nodiscard]] std::vector<std::string> Lines() const {
    std::ifstream file(directory_ + "/lines");
    std::vector<std::string> lines;
    for (std::string line; std::getline(file, line);) {
      lines.push_back(line);
    }
    return lines;
  }
  void CheckGoesOn() const {
    const auto before = Lines().size();
    CHECK(Eventually([&] { return Lines().size() > before + 5; }, kLimit));
  }
  // To its end, with every number once and in order.
  void CheckEnd() { CheckEndOf(job_.front()); }
  void CheckEndOf(Child& front) const {
    std::ofstream(directory_ + "/end") << "\n";
    CHECK(Describe(front.Wait(kLimit)) == "exit 4");
    auto lines = Lines();
    REQUIRE(lines.size() > 1);
    CHECK(lines.back() == "all " + std::to_string(lines.size() - 1));
    for (std::size_t i = 0; i + 1 < lines.size(); ++i) {
      REQUIRE(lines[i] == std::to_string(i + 1));
    }
  }
  [[nodiscard]] std::string Said() const {
    return ReadAllOf(directory_ + "/err");
  }

 private:
  static Spawn Command(const std::string& directory) {
    Spawn spawn;
    spawn.command = {"bash", "-c", kCounter};
    spawn.directory = directory;
    spawn.out = directory + "/out";
    spawn.err = directory + "/err";
    return spawn;
  }

  std::string directory_;
  WholeJob job_;
};

TEST_CASE("a node that does not take a whole job leaves it where it is",
          "[sample]") {
  (void)CriuOrSkip();
  const SharedCluster cluster(2);
  // Files of n1 alone.
  const TemporaryDirectory own;
  Spawn spawn;
  spawn.command = {"sleep", "60"};
  spawn.directory = own.path();
  spawn.err = cluster.directory() + "/err";
  WholeJob job(*cluster, spawn);
  Output refused;
  REQUIRE(Eventually(
      [&] {
        refused = cluster->Ssictl({"migrate", job.number(), "n2"}, kLimit);
        return refused.err.find("does not belong to ") == std::string::npos;
      },
      kLimit));
  CHECK(Describe(refused.status) == "exit 1");
  CHECK_THAT(refused.err, Contains(own.path()));
  CHECK(job.IsOn("n1", "sleep"));
  Output blocked = cluster->Ssictl({"migrate", job.number(), "n7"}, kLimit);
  CHECK_THAT(blocked.err, Contains("n7"));
}

TEST_CASE("a whole job avoids nodes with other clocks", "[sample]") {
  (void)CriuOrSkip();
  const bool is_strict = GENERATE(false, true);
  ::setenv("SSI_LOCAL_REALTIME_AHEAD", is_strict ? "1" : "100", 1);
  const SharedCluster cluster(2);
  ::unsetenv("SSI_LOCAL_REALTIME_AHEAD");
  Counter job(cluster, is_strict ? std::vector<std::string>{"--home-clock"}
                                 : std::vector<std::string>{});
  Output refused = cluster->Ssictl({"migrate", job->number(), "n2"}, kLimit);
  CHECK(Describe(refused.status) == "exit 1");
  CHECK_THAT(refused.err, Contains("ahead of that of the job's home"));
  job.CheckGoesOn();
  job.CheckEnd();
}

TEST_CASE("a whole job avoids incompatible CPUs", "[sample]") {
  (void)CriuOrSkip();
  if (!__builtin_cpu_supports("avx")) {
    SkipTest("this CPU has no extended registers");
  }
  const Environment nodes("SSI_LOCAL_PROBE", "n3:-sse2");
  const SharedCluster cluster(3);
  const Environment home("SSI_PROBE", "-xsavec,-extended_registers");
  Counter job(cluster);
  Output more = cluster->Ssictl({"migrate", job->number(), "n2"}, kLimit);
  CHECK(Describe(more.status) == "exit 1");
  CHECK_THAT(more.err, Contains("the CPU here has more registers"));
  Output less = cluster->Ssictl({"migrate", job->number(), "n3"}, kLimit);
  CHECK(Describe(less.status) == "exit 1");
  CHECK_THAT(less.err, Contains("the CPU here lacks sse2"));
  job.CheckGoesOn();
  job.CheckEnd();
}

TEST_CASE("a whole job comes home from a CPU with more features", "[sample]") {
  (void)CriuOrSkip();
  const Environment home("SSI_PROBE", "-sse2");
  const Environment node("SSI_LOCAL_PROBE", "-none");
  const SharedCluster cluster(2);
  Counter job(cluster);
  REQUIRE(job->MoveTo("n2"));
  CHECK(job->IsOn("n2", "bash"));
  REQUIRE(job->MoveTo("n1"));
  CHECK(job->IsOn("n1", "bash"));
  job.CheckGoesOn();
  job.CheckEnd();
}

// kill -9 of the host there at any moment of a move.
TEST_CASE("a whole job survives the death of the target's job host",
          "[sample]") {
  (void)CriuOrSkip();
  const SharedCluster cluster(2);
  Counter job(cluster);
  const pid_t daemon = cluster->daemon("n2");
  constexpr int kMoments = 6;
  int killed = 0;
  bool is_lost = false;
  for (int i = 0; i < kMoments; ++i) {
    Child migrate(cluster->Ours({std::string(SSI_BIN_DIR) + "/ssictl",
                                 "migrate", job->number(), "n2"}));
    REQUIRE(Eventually(
        [&] {
          return !Named("ssi-job-host", daemon).empty() || !migrate.Runs();
        },
        kLimit));
    (void)Eventually([&] { return !migrate.Runs(); }, i * 30ms);
    const auto hosts = Named("ssi-job-host", daemon);
    const bool taken = !migrate.Runs();
    if (!taken && !hosts.empty()) {
      ::kill(hosts.front(), SIGKILL);
      ++killed;
    }
    const auto status = migrate.Wait(kLimit);
    if (Describe(status) == "exit 0") {
      if (!taken) {
        is_lost = !hosts.empty();
        break;  // killed after it was decided: the job is lost, and says so
      }
      REQUIRE(job->MoveTo("n1"));
    }
    job.CheckGoesOn();
  }
  CHECK(killed > 0);
  if (!is_lost && job->front().Runs()) {
    job.CheckEnd();
  } else {
    CHECK(Describe(job->front().Wait(kLimit)) == "exit 125");
    CHECK_THAT(job.Said(), Contains("lost with n2"));
  }
}

// kill -9 of what stops, sends and keeps it at home.
TEST_CASE("a failed whole-job migration leaves nothing on the target",
          "[sample]") {
  (void)CriuOrSkip();
  const SharedCluster cluster(2);
  Counter job(cluster);
  Child migrate(cluster->Ours(
      {std::string(SSI_BIN_DIR) + "/ssictl", "migrate", job->number(), "n2"}));
  REQUIRE(Eventually([&] { return !job->NamesOn("n2").empty(); }, kLimit));
  for (pid_t supervisor : Named("ssi-home", job->front().pid())) {
    ::kill(supervisor, SIGKILL);
  }
  (void)migrate.Wait(kLimit);
  // It may have been there just before.
  const bool was_killed = Eventually([&] { return !job->front().Runs(); }, 1s);
  if (was_killed) {
    CHECK(Describe(job->front().Wait(kLimit)) == "exit 125");
    CHECK_THAT(job.Said(), Contains("was killed"));
  } else {
    job->front().Kill(SIGKILL);
  }
  CHECK(Eventually(
      [&] { return Named("ssi-job-host", cluster->daemon("n2")).empty(); },
      kLimit));
}

TEST_CASE("the output of a remote whole job survives cut connections",
          "[sample]") {
  (void)CriuOrSkip();
  const TemporaryDirectory shared;
  BehindProxy between({"--shared", shared.path()});
  Spawn spawn;
  spawn.command = {"bash", "-c",
                   "until test -e go; do sleep 0.01; done; seq 300000; "
                   "until test -e end; do sleep 0.01; done; exit 3"};
  spawn.directory = shared.path();
  // Through home: a file n2 would see by itself.
  spawn.out = shared.path() + "/pipe";
  REQUIRE(::mkfifo(spawn.out.c_str(), 0600) == 0);
  Spawn reader;
  reader.command = {"cat"};
  reader.in = spawn.out;
  reader.out = shared.path() + "/out";
  Child cat(reader);
  WholeJob job(between.cluster(), spawn);
  REQUIRE(job.MoveTo("n2"));
  constexpr unsigned kCuts = 12;
  between.proxy().CutAtRandom(kCuts, 5);
  std::ofstream(shared.path() + "/go") << "\n";
  // It beats once in a while when nothing is written, too.
  CHECK(Eventually([&] { return between.proxy().cuts_left() == 0; }, kLimit));
  CHECK(job.MoveTo("n1"));
  std::ofstream(shared.path() + "/end") << "\n";
  CHECK(Describe(job.front().Wait(kLimit)) == "exit 3");
  CHECK(Describe(cat.Wait(kLimit)) == "exit 0");
  CHECK(ReadAllOf(reader.out) ==
        RunToEnd(between.cluster().Ours({"seq", "300000"})).out);
}

TEST_CASE("a whole job whose node dies ends with a message or rolls back",
          "[sample]") {
  (void)CriuOrSkip();
  {
    const SharedCluster cluster(2);
    Counter job(cluster);
    REQUIRE(job->MoveTo("n2"));
    CHECK(job->IsOn("n2", "bash"));
    ::kill(cluster->daemon("n2"), SIGKILL);
    CHECK(Describe(job->front().Wait(kLimit)) == "exit 125");
    CHECK_THAT(job.Said(), Contains("lost with n2"));
  }
  const SharedCluster cluster(2);
  Counter job(cluster, {"--checkpoint", cluster.directory() + "/saved",
                        "--every", "0", "--on-loss", "restart"});
  Output saved = cluster->Ssictl({"checkpoint", job->number()}, kLimit);
  INFO(saved.err);
  REQUIRE(Describe(saved.status) == "exit 0");
  REQUIRE(job->MoveTo("n2"));
  job.CheckGoesOn();
  // There it is saved, too.
  saved = cluster->Ssictl({"checkpoint", job->number()}, kLimit);
  INFO(saved.err);
  REQUIRE(Describe(saved.status) == "exit 0");
  ::kill(cluster->daemon("n2"), SIGKILL);
  REQUIRE(Eventually([&] { return job->IsOn("n1", "bash"); }, kLimit));
  INFO(job.Said());
  job.CheckEnd();
}

TEST_CASE("a lost whole job's relayed output is cut back", "[sample]") {
  (void)CriuOrSkip();
  const SharedCluster cluster(2);
  Spawn spawn;
  // The relay forwards the standard error of a job that restarts by itself.
  spawn.command = {"bash", "-c", R"(
      await() { until test -e $1; do sleep .01; done; }
      await go; echo "row $EPOCHREALTIME" >&2; await end; exit 3)"};
  spawn.directory = cluster.directory();
  spawn.err = cluster.directory() + "/err";
  WholeJob job(*cluster, spawn,
               {"--checkpoint", cluster.directory() + "/saved", "--every", "0",
                "--on-loss", "restart"});
  REQUIRE(job.MoveTo("n2"));
  REQUIRE(
      Describe(cluster->Ssictl({"checkpoint", job.number()}, kLimit).status) ==
      "exit 0");
  std::ofstream(cluster.directory() + "/go") << "\n";
  REQUIRE(Eventually([&] { return ReadAllOf(spawn.err).contains("row "); },
                     kLimit));
  REQUIRE(job.IsOn("n2", "bash"));
  const std::string lost = ReadAllOf(spawn.err);
  ::kill(cluster->daemon("n2"), SIGKILL);
  REQUIRE(Eventually([&] { return job.IsOn("n1", "bash"); }, kLimit));
  std::ofstream(cluster.directory() + "/end") << "\n";
  CHECK(Describe(job.front().Wait(kLimit)) == "exit 3");
  CHECK_THAT(ReadAllOf(spawn.err), Contains("row ") && !Contains(lost));
}

TEST_CASE("ssirun's messages and a remote job's output share a file",
          "[sample]") {
  (void)CriuOrSkip();
  const SharedCluster cluster(2);
  Spawn spawn;
  spawn.command = {
      "bash", "-c",
      "until test -e go; do sleep .01; done; seq 100 >&2; sleep 60"};
  spawn.directory = cluster.directory();
  spawn.err = cluster.directory() + "/err";
  WholeJob job(*cluster, spawn, {"-v"});
  REQUIRE(job.MoveTo("n2"));
  CHECK(job.IsOn("n2", "bash"));
  std::ofstream(cluster.directory() + "/go") << "\n";
  REQUIRE(Eventually([&] { return ReadAllOf(spawn.err).contains("\n100\n"); },
                     kLimit));
  ::kill(cluster->daemon("n2"), SIGKILL);
  CHECK(Describe(job.front().Wait(kLimit)) == "exit 125");
  CHECK_THAT(ReadAllOf(spawn.err),
             Contains("whole job moved") && Contains("lost with n2") &&
                 Contains(RunToEnd(cluster->Ours({"seq", "100"})).out));
}

TEST_CASE("a restart ends the remote copy of a job whose home has died",
          "[sample]") {
  (void)CriuOrSkip();
  const SharedCluster cluster(2);
  const std::string saved = cluster.directory() + "/saved";
  Counter job(cluster, {"--checkpoint", saved, "--every", "0"});
  REQUIRE(job->MoveTo("n2"));
  REQUIRE(
      Describe(cluster->Ssictl({"checkpoint", job->number()}, kLimit).status) ==
      "exit 0");
  auto home = DescendantsOf(job->front().pid());
  home.push_back(job->front().pid());
  home.push_back(cluster->daemon("n1"));
  for (const int signal : {SIGSTOP, SIGKILL}) {
    for (const pid_t pid : home) {
      ::kill(pid, signal);
    }
  }
  job.CheckGoesOn();
  Child again(cluster->Ours({std::string(SSI_BIN_DIR) + "/ssirun", "--restart",
                             saved, "--rollback"}));
  REQUIRE(
      Eventually([&] { return !Named("bash", again.pid()).empty(); }, kLimit));
  CHECK(job->NamesOn("n2").empty());
  job.CheckGoesOn();
  job.CheckEndOf(again);
}

TEST_CASE("a signal during a whole-job migration takes effect", "[sample]") {
  (void)CriuOrSkip();
  const auto [victim, signal, status] = GENERATE(
      table<std::string, int, std::string>({{"sh", SIGKILL, ""},
                                            {"sleep", SIGKILL, "exit 137"},
                                            {"sleep", SIGTERM, "exit 143"}}));
  const SharedCluster cluster(2);
  Spawn spawn;
  spawn.command = {"sh", "-c", "sleep 100 & wait $!"};
  spawn.directory = cluster.directory();
  WholeJob job(*cluster, spawn);
  REQUIRE(job.IsOn("n1", "sleep"));
  const pid_t child = Named("sleep", job.front().pid()).at(0);
  const pid_t target = Named(victim, job.front().pid()).at(0);
  Child migrate(cluster->Ours(
      {std::string(SSI_BIN_DIR) + "/ssictl", "migrate", job.number(), "n2"}));
  // The job host forks once it has the image. A pause here could miss that.
  std::vector<pid_t> hosts;
  while (migrate.Runs() && (hosts.empty() || DescendantsOf(hosts[0]).empty())) {
    hosts = Named("ssi-job-host", cluster->daemon("n2"));
  }
  ::kill(hosts.at(0), SIGSTOP);
  ::kill(target, signal);
  ::kill(hosts[0], SIGCONT);
  CHECK(Describe(migrate.Wait(kLimit)) == "exit 1");
  const std::string ended = Describe(job.front().Wait(kLimit));
  if (target == child) {
    CHECK(ended == status);
  } else {
    CHECK(ended == Describe(SIGKILL));
    CHECK(Eventually([child] { return StateOf(child) == 'S'; }, kLimit));
    ::kill(child, SIGKILL);
  }
  CHECK(Eventually([&] { return job.NamesOn("n2").empty(); }, kLimit));
}

TEST_CASE("a whole job that --on cannot place gets a warning", "[sample]") {
  (void)CriuOrSkip();
  const Cluster cluster;
  const TemporaryDirectory unshared;
  Spawn spawn;
  spawn.command = {"sleep", "60"};
  spawn.directory = unshared.path();
  spawn.err = unshared.path() + "/err";
  WholeJob job(cluster, spawn, {"--on", "n2"});
  CHECK(Eventually(
      [&] {
        return ReadAllOf(spawn.err).contains("runs at home: n2 does not see");
      },
      kLimit));
  CHECK(job.IsOn("n1", "sleep"));
  job.front().Kill(SIGTERM);
  CHECK(job.front().Wait(kLimit));
}

}  // namespace
}  // namespace ssi::test
