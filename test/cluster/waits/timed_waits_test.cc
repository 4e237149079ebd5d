// Tests calls whose timeout the kernel discards on interruption. After a
// completed or aborted migration they must wait only for the remaining time and
// return their native result.
#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "base/unique_fd.h"
#include "cluster/errors/errors_support.h"
#include "process/procfs/threads.h"
#include "support/cluster.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Calls = std::vector<std::string>;

const Calls kAll = {
    "sigtimedwait", "epoll_wait", "epoll_pwait", "epoll_pwait2",
    "poll",         "ppoll",      "select",      "clock_nanosleep",
    "futex",        "recv",       "read",        "semtimedop"};
// Those that go on when their process was stopped and continues.
const Calls kThatGoOn = {"poll",      "ppoll",           "select",
                         "nanosleep", "clock_nanosleep", "futex"};
// Those that SIGCONT ends (signal(7), "Interruption of system calls and library
// functions by stop signals").
const Calls kThatEnd = {"sigtimedwait", "epoll_wait", "epoll_pwait",
                        "epoll_pwait2", "read",       "semtimedop"};
// What timed_wait prints first for those that do not give "0 0".
const std::map<std::string, std::string> kResults = {
    {"sigtimedwait", "-1 EAGAIN"},
    {"semtimedop", "-1 EAGAIN"},
    {"recv", "-1 EAGAIN"},
    {"read", "-1 EAGAIN"},
    {"futex", "-1 ETIMEDOUT"}};

// Every second one, from `first` on.
Calls EachSecond(const Calls& calls, std::size_t first) {
  Calls some;
  for (std::size_t i = first; i < calls.size(); i += 2) {
    some.push_back(calls[i]);
  }
  return some;
}

void Pause(std::chrono::milliseconds time) {
  auto until = std::chrono::steady_clock::now() + time;
  (void)Eventually([&] { return std::chrono::steady_clock::now() > until; },
                   time + 1s);
}

// What the host of a virtual machine has taken from each CPU (proc(5),
// /proc/stat). How long a thread has slept the kernel tells without it, so a
// wait that goes on may be that much too long (docs/migration/limits.md).
std::map<std::string, int> StolenMillis() {
  std::istringstream lines(ReadAllOf("/proc/stat"));
  const int in_tick = static_cast<int>(1000 / ::sysconf(_SC_CLK_TCK));
  std::map<std::string, int> stolen;
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string cpu;
    int ticks = 0;
    words >> cpu;
    for (int field = 0; field < 8; ++field) {
      words >> ticks;
    }
    if (words && cpu.starts_with("cpu") && cpu != "cpu") {
      stolen[cpu] = ticks * in_tick;
    }
  }
  return stolen;
}

// The machine was too slow for what was to happen while the waits lasted.
struct TimeIsUp {};

// Runs `test` with waits that last so many times as long as they need where
// nothing else computes, and with longer ones where that was not enough.
void WithTime(const std::function<void(double longer)>& test) {
  for (double longer : {1.0, 2.5}) {
    try {
      test(longer);
      return;
    } catch (const TimeIsUp&) {
      TemporaryDirectory::keeps = true;
      WARN("the waits were over too early: once more, with longer ones");
    }
  }
  test(6);
}

// The waits of one test, each a job: as long as it takes to move all of them
// some times, also on a slow machine.
class Waits {
 public:
  // With `away`, they begin there.
  Waits(Cluster& cluster, double longer, const Calls& calls,
        const Calls& meanwhile, const std::string& away = "")
      : cluster_(cluster),
        seconds_(SecondsFor(longer, calls.size() * meanwhile.size())) {
    for (const auto& call : calls) {
      for (const auto& what : meanwhile) {
        Begin(call, what);
      }
    }
    if (!away.empty()) {
      AwaitCalls(kOpen);
      MoveTo(away);
      CheckTime();
      CHECK(cluster.Bodies(away).size() >= all_.size());
      Release();
    }
    // What they do before has no part in this.
    AwaitCalls(kWaits);
    Pause(kLongEnough);
  }

  // Each that would begin anew would be seen to.
  void Signal(int signal) {
    CheckTime();
    for (auto& wait : all_) {
      REQUIRE(::kill(wait.job->CommandPid(), signal) == 0);
    }
    Pause(kLongEnough);
  }

  void MoveTo(const std::string& node, bool moves = true) {
    for (auto& wait : all_) {
      bool moved = wait.job->MoveTo(node);
      CheckTime();
      INFO(wait.call << " " << wait.meanwhile << " to " << node << ": "
                     << wait.job->last_refusal());
      CHECK(moved == moves);
    }
  }
  // Natively a stop that is over before all threads have seen it ends waits as
  // well; the runtime takes it for nothing. A small letter may be that of a
  // traced thread which has not seen it: where none is traced once it has,
  // `states` is to be without.
  void StopAndContinue(std::string_view states = "Tt") {
    for (int signal : {SIGSTOP, SIGCONT}) {
      for (auto& wait : all_) {
        INFO(wait.call << " " << wait.meanwhile);
        pid_t pid = wait.job->CommandPid();
        REQUIRE(::kill(pid, signal) == 0);
        bool stops = signal == SIGSTOP;
        CHECK(Eventually(
            [&] {
              return stops ? AllThreadsAre(states, pid) : !IsStopped(pid);
            },
            10s));
      }
      CheckTime();
    }
  }
  // To be called before what only holds while all of them wait is judged.
  void CheckTime() const {
    if (std::chrono::steady_clock::now() >
        begun_ + std::chrono::seconds(seconds_) - 100ms) {
      TemporaryDirectory::keeps = false;
      throw TimeIsUp();
    }
  }
  [[nodiscard]] std::size_t size() const { return all_.size(); }
  // Lets them go on that wait for somebody who writes, children that were made
  // by vfork too. What has just been moved may not wait again yet.
  void Release() {
    for (auto& wait : all_) {
      std::string fifo = wait.directory + "/fifo";
      CHECK(Eventually(
          [&] {
            UniqueFd writer(
                ::open(fifo.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC));
            return writer.get() >= 0;
          },
          10s));
    }
  }
  void End() {
    for (auto& wait : all_) {
      auto [said, took] = Over(wait);
      int stolen = 0;
      for (const auto& [cpu, millis] : StolenMillis()) {
        stolen = std::max(stolen, millis - stolen_before_[cpu]);
      }
      INFO(wait.call << " " << wait.meanwhile << ", stolen " << stolen);
      auto result = kResults.find(wait.call);
      CHECK(said == (result == kResults.end() ? "0 0" : result->second));
      CHECK(took >= 1000 * seconds_);
      CHECK(took < 1000 * seconds_ + 1400 * slowness_ + stolen);
    }
  }
  void EndInterrupted() {
    for (auto& wait : all_) {
      INFO(wait.call << " " << wait.meanwhile);
      auto [said, took] = Over(wait);
      CHECK(said == "-1 EINTR");
      CHECK(took < 1000 * seconds_);
    }
  }

 private:
  struct Wait {
    std::string call;
    std::string meanwhile;
    std::string directory;
    std::unique_ptr<Job> job;
  };

  [[nodiscard]] int SecondsFor(double longer, std::size_t jobs) const {
    constexpr double kPauses = 10;
    constexpr double kEach = 0.4;
    double work = (1 + kEach * static_cast<double>(jobs)) * slowness_;
    return static_cast<int>((kPauses + work) * longer);
  }
  // What it says of its result, and the milliseconds that it took.
  std::pair<std::string, int> Over(Wait& wait) const {
    CHECK(Describe(wait.job->front().Wait(std::chrono::seconds(seconds_) +
                                          30s)) == "exit 0");
    std::string said = ReadAllOf(wait.directory + "/out");
    auto last = said.rfind(' ');
    REQUIRE(last != std::string::npos);
    return {said.substr(0, last), std::stoi(said.substr(last))};
  }
  void Begin(const std::string& call, const std::string& meanwhile) {
    Wait wait{call, meanwhile,
              cluster_.directory() + "/" + call + "." + meanwhile, nullptr};
    REQUIRE(::mkdir(wait.directory.c_str(), 0700) == 0);
    REQUIRE(::mkfifo((wait.directory + "/fifo").c_str(), 0600) == 0);
    Spawn spawn;
    spawn.out = wait.directory + "/out";
    wait.job = std::make_unique<Job>(
        cluster_, std::vector<std::string>{},
        std::vector<std::string>{std::string(SSI_GUEST_DIR) + "/timed_wait",
                                 call, meanwhile, wait.directory,
                                 std::to_string(seconds_)},
        spawn);
    all_.push_back(std::move(wait));
  }
  // A stopped process that is traced shows a small letter.
  static bool IsStopped(pid_t pid) {
    char state = StateOf(pid);
    return state == 'T' || state == 't';
  }
  static bool AllThreadsAre(std::string_view states, pid_t pid) {
    auto threads = ThreadsOf(HostPid{pid});
    REQUIRE(threads);
    return std::all_of(threads->begin(), threads->end(), [&](HostPid thread) {
      return states.find(StateOf(Raw(thread))) != std::string_view::npos;
    });
  }
  void AwaitCalls(std::string_view calls) {
    for (auto& wait : all_) {
      INFO(wait.call << " " << wait.meanwhile);
      pid_t pid = wait.job->CommandPid();
      REQUIRE(Eventually([&] { return IsInCall(pid, calls); }, 10s));
    }
  }
  static bool IsInCall(pid_t pid, std::string_view calls) {
    std::string call = ReadAllOf("/proc/" + std::to_string(pid) + "/syscall");
    std::string number = call.substr(0, call.find(' ') + 1);
    return NameOf(pid) == "timed_wait" && StateOf(pid) == 'S' &&
           calls.find(number) != std::string_view::npos;
  }

  // Numbers of system calls, for each a blank behind it.
  static constexpr std::string_view kOpen = "257 ";
  static constexpr std::string_view kWaits =
      "128 232 281 441 7 271 23 35 230 202 220 45 0 ";
  static constexpr auto kLongEnough = 1500ms;

  Cluster& cluster_;
  double slowness_ = Slowness();
  std::chrono::steady_clock::time_point begun_ =
      std::chrono::steady_clock::now();
  int seconds_;
  std::map<std::string, int> stolen_before_ = StolenMillis();
  std::vector<Wait> all_;
};

// Each call once, every second one in a process with threads; all pairs are for
// the long suites.
void GoOnWhileMoving(const Calls& alone, const Calls& threads) {
  WithTime([&](double longer) {
    Cluster cluster(3);
    // The first ones wait while the others begin.
    Waits waits(cluster, 1.5 * longer, alone, {"alone"});
    Waits others(cluster, 1.2 * longer, threads, {"threads"});
    for (const char* node : {"n2", "n3", "n1"}) {
      waits.MoveTo(node);
      others.MoveTo(node);
      waits.CheckTime();
      CHECK(cluster.Bodies(node).size() ==
            (std::string(node) == "n1" ? 0 : waits.size() + others.size()));
      waits.Signal(SIGWINCH);  // which it ignores
    }
    waits.End();
    others.End();
  });
}

TEST_CASE("a wait resumes with its remaining time", "[sample]") {
  GoOnWhileMoving(EachSecond(kAll, 0), EachSecond(kAll, 1));
}
TEST_CASE("every wait resumes with its remaining time") {
  GoOnWhileMoving(kAll, kAll);
}

// It is in restart_syscall then.
TEST_CASE("a wait that was stopped earlier resumes after migration",
          "[sample]") {
  WithTime([](double longer) {
    Cluster cluster(2);
    Waits alone(cluster, longer, kThatGoOn, {"alone"});
    // Not futex, of which only the kernel knows then what is left.
    Waits others(cluster, longer, {"poll", "clock_nanosleep"}, {"threads"});
    for (const char* node : {"", "n2", "n1"}) {
      for (auto* waits : {&alone, &others}) {
        *node == 0 ? waits->StopAndContinue() : waits->MoveTo(node);
      }
    }
    alone.End();
    others.End();
  });
}

TEST_CASE("a wait begun remotely resumes with its remaining time") {
  WithTime([](double longer) {
    Cluster cluster(3);
    Waits onward(cluster, longer, {"epoll_wait", "sigtimedwait", "read"},
                 {"later"}, "n2");
    onward.MoveTo("n3");
    onward.MoveTo("n1");
    onward.End();
  });
}

TEST_CASE("after a stop a remote wait fails or resumes as natively",
          "[sample]") {
  WithTime([](double longer) {
    Cluster cluster(2);
    Waits others(cluster, longer, kThatGoOn, {"later"}, "n2");
    Waits ended(cluster, longer, kThatEnd, {"later"}, "n2");
    ended.StopAndContinue();
    ended.EndInterrupted();
    others.StopAndContinue();
    others.End();
  });
}

TEST_CASE("a wait that came home ends when its process was stopped") {
  WithTime([](double longer) {
    Cluster cluster(2);
    Waits waits(cluster, longer,
                {"sigtimedwait", "epoll_wait", "semtimedop", "recv"},
                {"alone", "threads"});
    waits.MoveTo("n2");
    waits.MoveTo("n1");
    CHECK(cluster.WaitForBodies("n2", 0, 5s));
    waits.StopAndContinue("T");
    waits.EndInterrupted();
  });
}

TEST_CASE("an ignored signal does not affect a remote wait") {
  WithTime([](double longer) {
    Cluster cluster(2);
    Waits waits(cluster, longer, EachSecond(kAll, 0), {"later"}, "n2");
    waits.Signal(SIGWINCH);
    waits.Signal(SIGURG);
    waits.End();
  });
}

TEST_CASE("a wait resumes after an aborted migration", "[sample]") {
  Environment fault("SSI_LOCAL_FAULT", "guest.rebuilt=cut");
  WithTime([](double longer) {
    Cluster cluster(2);
    Waits waits(cluster, longer, EachSecond(kAll, 1), {"alone"});
    Waits others(cluster, longer, EachSecond(kAll, 0), {"threads"});
    for (auto* some : {&waits, &others}) {
      some->MoveTo("n2", false);
      some->Signal(SIGWINCH);
      some->MoveTo("n2", false);
    }
    waits.End();
    others.End();
  });
}

TEST_CASE("a wait resumes after an aborted freeze") {
  WithTime([](double longer) {
    Cluster cluster(2);
    Waits waits(cluster, longer, kAll, {"vfork"});
    waits.MoveTo("n2", false);
    waits.Release();
    waits.End();
  });
}

}  // namespace
}  // namespace ssi::test
