// When timers on CPU time go off, on a clock of the test's own.
#include "deputy/calls/cpu_timer_deadlines.h"

#include <catch2/catch.hpp>

namespace ssi {
namespace {

using namespace std::chrono_literals;

struct World {
  explicit World(const std::vector<CpuTimer>& timers) : dues(timers, Used()) {}

  // Every clock shows the same, but for one of a thread: half of it.
  [[nodiscard]] CpuTimerDeadlines::Used Used() {
    return [this](const CpuTimer& timer) {
      return Raw(timer.thread) == 0 ? clock : clock / 2;
    };
  }
  // What went off by then: number of the timer and its overrun.
  using Sent = std::vector<std::pair<int, int>>;
  Sent At(Nanos now) {
    clock = now;
    Sent sent;
    dues.Fire(Used(), [&](const CpuTimer& timer, int overrun) {
      if (waits) {
        return false;
      }
      sent.emplace_back(timer.line.id, overrun);
      return true;
    });
    return sent;
  }
  std::optional<Nanos> Next(std::size_t threads = 1) {
    return dues.Next(Used(), [threads](const CpuTimer&) { return threads; });
  }

  Nanos clock = 5s;  // they start somewhere
  bool waits = false;
  CpuTimerDeadlines dues;
};

CpuTimer TimerOf(int id, Nanos left, Nanos interval = 0ns) {
  CpuTimer timer;
  timer.line.id = id;
  timer.left = left;
  timer.interval = interval;
  return timer;
}

using Sent = World::Sent;

TEST_CASE("a timer goes off once, when its time is used", "[timers]") {
  World world({TimerOf(1, 10ms)});
  CHECK(world.Next() == 10ms);
  CHECK(world.Next(4) == 2500us);
  CHECK(world.At(5s + 9ms).empty());
  CHECK(world.dues.Left(world.Used())[0].left == 1ms);
  CHECK(world.At(5s + 10ms) == Sent{{1, 0}});
  CHECK(world.Next() == std::nullopt);
  CHECK(world.dues.Left(world.Used()).empty());
  CHECK(world.At(9s).empty());
}

TEST_CASE("an interval timer keeps its phase whenever it is polled",
          "[timers]") {
  World world({TimerOf(2, 3ms, 10ms)});
  CHECK(world.At(5s + 4ms) == Sent{{2, 0}});
  CHECK(world.Next() == 9ms);
  CHECK(world.At(5s + 13ms) == Sent{{2, 0}});
  CHECK(world.At(5s + 13ms).empty());
  // 23, 33 and 43 ms: one signal, and two more times.
  CHECK(world.At(5s + 44ms) == Sent{{2, 2}});
  auto left = world.dues.Left(world.Used());
  REQUIRE(left.size() == 1);
  CHECK(left[0].left == 9ms);
  CHECK(left[0].interval == 10ms);
}

TEST_CASE("a timer counts overruns while its signal is pending", "[timers]") {
  World world({TimerOf(3, 10ms, 10ms)});
  world.waits = true;
  CHECK(world.At(5s + 10ms).empty());
  CHECK(world.At(5s + 31ms).empty());
  world.waits = false;
  // 10, 20 and 30 ms were missed.
  CHECK(world.At(5s + 40ms) == Sent{{3, 3}});
  CHECK(world.At(5s + 50ms) == Sent{{3, 0}});
}

TEST_CASE("a one-shot timer waits until its signal can be sent", "[timers]") {
  World world({TimerOf(7, 10ms)});
  world.waits = true;
  CHECK(world.At(5s + 20ms).empty());
  world.waits = false;
  CHECK(world.At(5s + 20ms) == Sent{{7, 0}});
  CHECK(world.At(6s).empty());
}

TEST_CASE("each timer follows its own clock", "[timers]") {
  CpuTimer of_thread = TimerOf(4, 10ms, 10ms);
  of_thread.thread = HostPid{17};
  World world({of_thread, TimerOf(5, 10ms, 10ms)});
  CHECK(world.At(5s + 10ms) == Sent{{5, 0}});
  CHECK(world.At(5s + 20ms) == Sent{{4, 0}, {5, 0}});
}

TEST_CASE("a timer can be set anew, and shows what is left", "[timers]") {
  World world({TimerOf(8, 0ns)});
  CpuTimer timer = TimerOf(8, 0ns, 4ms);
  CHECK(world.Next() == std::nullopt);
  CHECK(world.dues.Show(timer, world.Used()).left == 0ns);
  world.dues.Set(timer, 5s + 10ms);
  CHECK(world.dues.Show(timer, world.Used()).left == 10ms);
  CHECK(world.dues.Show(timer, world.Used()).interval == 4ms);
  CHECK(world.At(5s + 19ms) == Sent{{8, 2}});
  CHECK(world.dues.Overrun(timer) == 2);
  world.dues.Set(timer, std::nullopt);
  CHECK(world.At(6s).empty());
  CHECK(world.dues.Find(timer) != nullptr);
  world.dues.Forget(timer);
  CHECK(world.dues.Find(timer) == nullptr);
  CHECK(world.dues.Find(TimerOf(9, 0ns)) == nullptr);
}

TEST_CASE("a clock that goes back a little gives no more time", "[timers]") {
  World world({TimerOf(9, 10ms, 10ms)});
  CHECK(world.At(5s + 11ms) == Sent{{9, 0}});
  world.clock = 5s + 5ms;
  CHECK(world.dues.Show(TimerOf(9, 0ns), world.Used()).left == 9ms);
  CHECK(world.Next() == 9ms);
}

TEST_CASE("a timer whose signal is pending shows as expired", "[timers]") {
  World world({TimerOf(7, 10ms)});
  world.waits = true;
  CHECK(world.At(5s + 20ms).empty());
  CHECK(world.dues.Show(TimerOf(7, 0ns), world.Used()).left == 0ns);
}

TEST_CASE("an overdue timer shows a minimal remaining time", "[timers]") {
  World world({TimerOf(6, 10ms)});
  world.clock = 6s;
  CHECK(world.dues.Left(world.Used())[0].left == 1ns);
}

}  // namespace
}  // namespace ssi
