// Interrupts every blocking call of signal(7) in a remote process with a
// migration, a handled signal, an ignored signal or a stop. Result and duration
// must match a native run.
#include <signal.h>
#include <sys/stat.h>

#include <chrono>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include <catch2/catch.hpp>

#include "blocked_process.h"
#include "support/cluster.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

const std::string kAtHome = "io_getevents";  // cannot move: it has a ring
// What a move may cost, and a native socket's coarse timers, in milliseconds.
constexpr double kMore = 1500;

// Calls, each natively and as a job, and what is done to both.
class Calls {
 public:
  // `away`: where the jobs are when they make their calls.
  Calls(Cluster& cluster, const std::vector<std::string>& calls,
        std::vector<std::string> how, const std::string& away, int seconds)
      : cluster_(cluster), millis_(1000 * Slowed(seconds)) {
    how.insert(how.begin(), std::to_string(Slowed(seconds)));
    for (const char* kind : {"/native", "/job"}) {
      REQUIRE(::mkdir((cluster.directory() + kind).c_str(), 0700) == 0);
    }
    for (const auto& call : calls) {
      natives_.push_back(std::make_unique<BlockedProcess>(
          cluster.directory() + "/native", call, how, nullptr));
      jobs_.push_back(std::make_unique<BlockedProcess>(
          cluster.directory() + "/job", call, how, &cluster));
    }
    for (auto* list : {&natives_, &jobs_}) {
      for (auto& waiting : *list) {
        waiting->AwaitReady();
      }
    }
    if (!away.empty()) {
      for (auto& waiting : jobs_) {
        bool moved = waiting->job().MoveTo(away);
        INFO(waiting->call() << ": " << waiting->job().last_refusal());
        CHECK(moved == (waiting->call() != kAtHome));
      }
      auto moved = static_cast<std::size_t>(std::ranges::count_if(
          calls, [](const auto& call) { return call != kAtHome; }));
      CHECK(cluster.Bodies(away).size() == moved);
    }
    for (auto* list : {&natives_, &jobs_}) {
      for (auto& waiting : *list) {
        waiting->Release();
      }
    }
    Pause();
  }

  // Those that have come home for their calls may be there already.
  void MoveTo(const std::string& node) {
    for (auto& waiting : jobs_) {
      (void)waiting->job().MoveTo(node);
    }
    if (node != "n1") {
      CHECK(cluster_.Bodies(node).size() > jobs_.size() / 2);
    }
  }
  void Signal(int signal) {
    for (auto* list : {&natives_, &jobs_}) {
      for (auto& waiting : *list) {
        // One that a signal has ended may be gone by the next.
        (void)::kill(waiting->Pid(), signal);
      }
    }
    Pause();
  }
  void Compare() {
    for (std::size_t i = 0; i < jobs_.size(); ++i) {
      auto native = natives_[i]->End();
      auto job = jobs_[i]->End();
      INFO(jobs_[i]->call());
      CHECK(job.result == native.result);
      CHECK(Early(job.took) == Early(native.took));
      CHECK(job.took < native.took + kMore * slowness_);
    }
  }

 private:
  // SIGALRM comes by home's clock. A process away reads one that is set by
  // messages, which a busy machine lets wait.
  [[nodiscard]] bool Early(int took) const { return took < millis_ - 100; }
  // Long enough for a call that begins again to be seen.
  static void Pause() { std::this_thread::sleep_for(1s); }

  [[nodiscard]] int Slowed(int seconds) const {
    return static_cast<int>(seconds * slowness_);
  }

  Cluster& cluster_;
  double slowness_ = Slowness();
  int millis_;  // of a call that nothing interrupts
  std::vector<std::unique_ptr<BlockedProcess>> natives_;
  std::vector<std::unique_ptr<BlockedProcess>> jobs_;
};

// Where the jobs are when they make their calls ("": at home), where they are
// moved then, and what is done to them next: signals, nothing for none.
struct Way {
  std::string begins;
  std::vector<std::string> moves;
};
struct Event {
  std::string name;
  std::string handler;
  std::vector<int> signals;
};
const Event kNothing{"nothing", "restart", {}};
const Event kHandled{"a handler", "restart", {SIGUSR1, SIGUSR1}};
const Event kEnding{"a handler that ends it", "eintr", {SIGUSR1}};
const Event kIgnored{"ignored", "restart", {SIGWINCH, SIGURG}};
const Event kStopped{"a stop", "restart", {SIGSTOP, SIGCONT}};

void Check(const Way& way, const Event& event,
           const std::string& threads = "alone",
           const std::vector<std::string>& some = CallsFrom(0, 1)) {
  INFO("from " << way.begins << " by " << way.moves.size() << " moves, "
               << event.name << ", " << threads);
  // Moving all of them takes a second or two.
  auto moves = static_cast<int>(way.moves.size());
  Cluster cluster(3);
  int seconds = some.size() > 20 ? 5 + 3 * moves : 4 + moves;
  Calls calls(cluster, some, {event.handler, threads}, way.begins, seconds);
  for (const auto& node : way.moves) {
    calls.MoveTo(node);
  }
  for (int signal : event.signals) {
    calls.Signal(signal);
  }
  calls.Compare();
}

TEST_CASE("calls interrupted by migrations onward and home", "[sample]") {
  Check({"n2", {"n3", "n1"}}, kNothing, "alone", CallsFrom(0, 3));
}
TEST_CASE("remote calls and an ignored signal") {
  Check({"n2", {}}, kIgnored, "alone", CallsFrom(1, 3));
}

TEST_CASE("calls begun remotely, migrated onward and home") {
  Check({"n2", {"n3", "n1"}}, kNothing);
  Check({"n2", {}}, kIgnored);
}

TEST_CASE("remote calls and a handler with SA_RESTART") {
  Check({"n2", {}}, kHandled);
}
TEST_CASE("remote calls and a handler without SA_RESTART") {
  Check({"n2", {}}, kEnding);
}
TEST_CASE("remote calls and a stop") {
  Check({"n2", {}}, kStopped);
}

TEST_CASE("calls begun at home, migrated out") {
  for (const auto& event : {kNothing, kHandled, kEnding, kIgnored, kStopped}) {
    Check({"", {"n2"}}, event);
  }
}
TEST_CASE("calls begun at home, migrated out and onward") {
  for (const auto& event : {kHandled, kEnding, kIgnored, kStopped}) {
    Check({"", {"n2", "n3"}}, event);
  }
}
TEST_CASE("calls begun remotely, migrated home") {
  for (const auto& event : {kHandled, kEnding, kIgnored, kStopped}) {
    Check({"n2", {"n1"}}, event);
  }
}
TEST_CASE("calls begun remotely, migrated onward") {
  for (const auto& event : {kHandled, kEnding, kIgnored, kStopped}) {
    Check({"n2", {"n3"}}, event);
  }
}

TEST_CASE("with a second thread: remote calls") {
  for (const auto& event : {kHandled, kEnding, kIgnored, kStopped}) {
    Check({"n2", {}}, event, "threads");
  }
}
TEST_CASE("with a second thread: calls begun at home, migrated out") {
  for (const auto& event : {kNothing, kHandled, kEnding, kIgnored, kStopped}) {
    Check({"", {"n2"}}, event, "threads");
  }
}
TEST_CASE("with a second thread: calls begun remotely, migrated home") {
  for (const auto& event : {kNothing, kHandled, kEnding, kIgnored, kStopped}) {
    Check({"n2", {"n1"}}, event, "threads");
  }
}
TEST_CASE("with a second thread: calls begun remotely, migrated onward") {
  for (const auto& event : {kNothing, kHandled, kEnding, kIgnored, kStopped}) {
    Check({"n2", {"n3"}}, event, "threads");
  }
}

TEST_CASE("calls while a second thread brings the process home") {
  for (const auto& event : {kNothing, kHandled, kEnding, kIgnored, kStopped}) {
    Check({"n2", {}}, event, "caller");
  }
}

}  // namespace
}  // namespace ssi::test
