// Sends a signal at each step of a migration while the process is blocked in a
// call. The call must fail or restart exactly as natively, although the
// migration has already interrupted it.
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <memory>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "blocked_process.h"
#include "support/cluster.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

const std::string kCannotMove = "io_getevents";  // it has a ring

// A move, and where home stops in it: points of base/fault.cc, each with the
// number of the passing.
struct Moment {
  std::string name;
  std::string begins;  // where the call is made; "": at home
  std::string to;
  std::string point;
};

const std::vector<Moment> kLeaving = {
    {"before the freeze", "", "n2", "home.freezing#1"},
    {"frozen, leaving", "", "n2", "home.sending#1"},
    {"leaving, before GO", "", "n2", "home.committing#1"},
    {"away, not served yet", "", "n2", "home.emptying#1"},
    {"just away", "", "n2", "home.finished#1"}};
const std::vector<Moment> kComing = {
    {"held for the way home", "n2", "n1", "home.asking#2"},
    {"before the image comes", "n2", "n1", "home.receiving#1"},
    {"refilled", "n2", "n1", "home.refilled#1"},
    {"home, before it runs", "n2", "n1", "home.starting#1"},
    {"just home", "n2", "n1", "home.finished#2"}};
const std::vector<Moment> kGoingOn = {
    {"before it goes on", "n2", "n3", "home.onward#1"},
    {"held for the way on", "n2", "n3", "home.asking#2"},
    {"going on, before GO", "n2", "n3", "home.committing#2"},
    {"just gone on", "n2", "n3", "home.finished#2"}};

// Sends SIGUSR1 at the moment: home stands still then, and nothing but the
// kernel knows of it before it goes on.
class InMove {
 public:
  InMove(const Cluster& cluster, const std::string& directory,
         const std::string& call, const std::vector<std::string>& how,
         const Moment& moment)
      : cluster_(cluster),
        moment_(moment),
        waiting_(directory, call, how, &cluster, moment.point + "=stop") {
    waiting_.AwaitReady();
    if (!moment.begins.empty()) {
      INFO(call << ", " << moment.name);
      CHECK(waiting_.job().MoveTo(moment.begins));
    }
    waiting_.Release();
  }

  void Signal() {
    INFO(waiting_.call() << ", " << moment_.name);
    pid_t supervisor = ChildrenOf(waiting_.job().front().pid()).at(0);
    Child migrate(
        cluster_.Ours({std::string(SSI_BIN_DIR) + "/ssictl", "migrate",
                       std::to_string(waiting_.Pid()), moment_.to}));
    CHECK(Eventually([&] { return StateOf(supervisor) == 'T'; }, 20s));
    ::kill(waiting_.Pid(), SIGUSR1);
    ::kill(supervisor, SIGCONT);
    // Refused where the signal has ended the process before.
    CHECK(migrate.Wait(30s).has_value());
  }
  BlockedProcess& waiting() { return waiting_; }
  [[nodiscard]] const Moment& moment() const { return moment_; }

 private:
  const Cluster& cluster_;
  Moment moment_;
  BlockedProcess waiting_;
};

// Each call at one of the moments, `turn` says at which.
void Check(const std::string& handler, const std::vector<Moment>& moments,
           const std::vector<std::string>& calls, std::size_t turn = 0) {
  Cluster cluster(3);
  const auto seconds =
      static_cast<int>((10 + static_cast<double>(calls.size())) * Slowness());
  const std::vector<std::string> how = {std::to_string(seconds), handler,
                                        "alone"};
  const std::string natively = cluster.directory() + "/native";
  REQUIRE(::mkdir(natively.c_str(), 0700) == 0);
  std::vector<std::unique_ptr<BlockedProcess>> natives;
  std::vector<std::unique_ptr<InMove>> jobs;
  for (const auto& call : calls) {
    if (call != kCannotMove) {
      auto& native = *natives.emplace_back(
          std::make_unique<BlockedProcess>(natively, call, how, nullptr));
      native.AwaitReady();
      native.Release();
      jobs.push_back(std::make_unique<InMove>(
          cluster, cluster.directory(), call, how,
          moments[(jobs.size() + turn) % moments.size()]));
    }
  }
  for (std::size_t i = 0; i < jobs.size(); ++i) {
    const std::string& begins = jobs[i]->moment().begins;
    natives[i]->AwaitWait();
    jobs[i]->waiting().AwaitWaitOf(*natives[i], begins.empty()
                                                    ? std::vector<pid_t>()
                                                    : cluster.Bodies(begins));
  }
  for (std::size_t i = 0; i < jobs.size(); ++i) {
    ::kill(natives[i]->Pid(), SIGUSR1);
    jobs[i]->Signal();
  }
  for (std::size_t i = 0; i < jobs.size(); ++i) {
    INFO(jobs[i]->waiting().call()
         << ", " << jobs[i]->moment().name << ", " << handler);
    auto native = natives[i]->End();
    auto job = jobs[i]->waiting().End();
    CHECK(job.result == native.result);
    // Ended by the signal, or by what ends it after so many seconds.
    const int whole = 1000 * seconds - 100;
    CHECK((job.took < whole) == (native.took < whole));
  }
}

const std::vector<std::string> kSome = {"pause", "read pipe", "accept", "semop",
                                        "poll timed"};

TEST_CASE("a signal while a process that waits leaves home",
          "[sample][signal_in_move]") {
  Check("eintr", kLeaving, kSome);
}
TEST_CASE("a signal while a process that waits comes home",
          "[sample][signal_in_move]") {
  Check("eintr", kComing, kSome, 1);
}
TEST_CASE("a signal while a blocked process migrates to a third node",
          "[sample][signal_in_move]") {
  Check("eintr", kGoingOn, kSome, 2);
}

// One that was sent to the program, as opposed to those of a debugger.
TEST_CASE("a blocked, pending SIGTRAP migrates with its process",
          "[sample][signal_in_move]") {
  Cluster cluster;
  const std::string& directory = cluster.directory();
  Job job(cluster, {},
          {"perl", "-e",
           "use POSIX; my $trap = POSIX::SigSet->new(SIGTRAP);"
           "sigprocmask(SIG_BLOCK, $trap); kill SIGTRAP, $$;"
           "open(my $ready, '>', \"$ARGV[0]/ready\"); close($ready);"
           "my $waits = POSIX::SigSet->new;"
           "for my $place ('n2', 'n1') {"
           "  select(undef, undef, undef, 0.02) until -e \"$ARGV[0]/$place\";"
           "  sigpending($waits); $waits->ismember(SIGTRAP) or exit 3;"
           "}",
           directory});
  REQUIRE(Eventually(
      [&] { return ::access((directory + "/ready").c_str(), F_OK) == 0; },
      10s));
  REQUIRE(job.CommandPid() > 0);
  for (const char* place : {"n2", "n1"}) {
    CHECK(job.MoveTo(place));
    INFO(job.last_refusal());
    CHECK(cluster.WaitForBodies("n2", place == std::string("n2") ? 1 : 0));
    REQUIRE(::mkdir((directory + "/" + place).c_str(), 0700) == 0);
  }
  CHECK(Describe(job.front().Wait(10s)) == "exit 0");
}

// All of them, each at one moment, in parts that this machine can carry.
void CheckAll(const std::string& handler, const std::vector<Moment>& moments) {
  constexpr std::size_t kParts = 4;
  for (std::size_t part = 0; part < kParts; ++part) {
    Check(handler, moments, CallsFrom(part, kParts), part);
  }
}
TEST_CASE("all calls, a signal that ends them while they leave home") {
  CheckAll("eintr", kLeaving);
}
TEST_CASE("all calls, a signal that ends them while they come home") {
  CheckAll("eintr", kComing);
}
TEST_CASE("all calls, a signal that ends them while they migrate onward") {
  CheckAll("eintr", kGoingOn);
}
TEST_CASE("all calls, a signal with SA_RESTART while they leave home") {
  CheckAll("restart", kLeaving);
}
TEST_CASE("all calls, a signal with SA_RESTART while they come home") {
  CheckAll("restart", kComing);
}
TEST_CASE("all calls, a signal with SA_RESTART while they migrate onward") {
  CheckAll("restart", kGoingOn);
}

}  // namespace
}  // namespace ssi::test
