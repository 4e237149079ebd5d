// Tests the pause of a returning program until home's clocks have caught up
// with the values that it read remotely.
#include "deputy/clock_wait.h"

#include <signal.h>

#include <optional>

#include <catch2/catch.hpp>

#include "process/signals/signal_queues.h"

namespace ssi {
namespace {

using namespace std::chrono_literals;

TEST_CASE("the length of a clock wait", "[deputy]") {
  CHECK(DecideClockWait(-3s, false) == ClockWaitState::kOver);
  CHECK(DecideClockWait(0s, false) == ClockWaitState::kOver);
  CHECK(DecideClockWait(0s, true) == ClockWaitState::kOver);
  CHECK(DecideClockWait(1ns, false) == ClockWaitState::kWaiting);
  CHECK(DecideClockWait(60s, false) == ClockWaitState::kWaiting);
  CHECK(DecideClockWait(60s + 1ns, false) == ClockWaitState::kGivenUp);
  CHECK(DecideClockWait(1ns, true) == ClockWaitState::kGivenUp);
}

struct Wait {
  std::function<Nanos()> behind;
  bool is_terminating = false;
  Loop loop{};
  Timer timer{loop};
  std::optional<Nanos> back{};

  void Begin() {
    ClockWait::Begin(
        timer, {[this] { return behind(); }, [this] { return is_terminating; },
                [this](Nanos by) {
                  back = by;
                }});
  }
};

TEST_CASE("a process resumes as soon as the clocks have caught up",
          "[deputy]") {
  int looks = 0;
  Wait wait{[&looks] {
    return 3ms - ++looks * 1ms;
  }};
  wait.Begin();
  wait.loop.run();
  CHECK(looks == 3);
  CHECK(wait.back == 0s);
}

TEST_CASE("an unnecessary clock wait completes without the event loop",
          "[deputy]") {
  Wait wait{[] {
    return -1s;
  }};
  wait.Begin();
  CHECK(wait.back == 0s);
}

TEST_CASE("clocks that are too far ahead go back", "[deputy]") {
  Wait wait{[] {
    return Nanos(75s);
  }};
  wait.Begin();
  wait.loop.run();
  CHECK(wait.back == 75s);
}

TEST_CASE("a fatal signal ends the clock wait", "[deputy]") {
  int looks = 0;
  Wait wait;
  wait.behind = [&] {
    wait.is_terminating = ++looks == 2;
    return Nanos(40s);
  };
  wait.Begin();
  wait.loop.run();
  CHECK(looks == 2);
  CHECK(wait.back == 0s);  // nobody looks at its clocks any more
}

TEST_CASE("a clock wait is cancelled with its migration", "[deputy]") {
  Loop loop;
  bool over = false;
  {
    Timer timer(loop);
    ClockWait::Begin(timer, {[] { return Nanos(1ms); }, [] { return false; },
                             [&over](Nanos) {
                               over = true;
                             }});
  }
  loop.run();
  CHECK_FALSE(over);
}

TEST_CASE("which signals are to end a process", "[deputy]") {
  SignalQueues queues;
  auto ends = [&queues](int signal, std::uint64_t mask = 0) {
    queues.pending = SignalBit(signal);
    return queues.AnyTerminating(mask);
  };
  CHECK_FALSE(queues.AnyTerminating(0));
  CHECK(ends(SIGTERM));
  CHECK(ends(SIGUSR1));
  CHECK(ends(SIGALRM));
  CHECK_FALSE(ends(SIGTERM, SignalBit(SIGTERM)));
  CHECK_FALSE(ends(SIGTSTP));
  CHECK_FALSE(ends(SIGSTOP));
  queues.caught = SignalBit(SIGTERM) | SignalBit(SIGALRM);
  CHECK(ends(SIGTERM));  // its handler may have a lot to do before the end
  CHECK_FALSE(ends(SIGALRM));
  queues.ignored = SignalBit(SIGINT) | SignalBit(SIGCHLD);
  CHECK_FALSE(ends(SIGINT));
  CHECK_FALSE(ends(SIGCHLD));
}

}  // namespace
}  // namespace ssi
