// Which signals ssirun passes on: those that CMD has not had itself.
#include "job/front/front_signals.h"

#include <signal.h>

#include <catch2/catch.hpp>

namespace ssi {
namespace {

using namespace std::chrono_literals;

constexpr pid_t kTool = 100;

// What is left for CMD when all that waits is due.
std::vector<int> Passed(FrontSignals& signals, Nanos now) {
  std::vector<int> passed;
  while (signals.Next(now) != nullptr) {
    if (auto signal = signals.Take()) {
      passed.push_back(*signal);
    }
  }
  return passed;
}

TEST_CASE("signals sent only to ssirun are forwarded in order") {
  FrontSignals signals;
  CHECK_FALSE(signals.TimeLeft(0s));
  signals.OnSignal({SIGTERM, kTool}, 1s);
  signals.OnSignal({SIGINT, kTool}, 1s + 1ms);
  CHECK(signals.TimeLeft(1s + 1ms) == FrontSignals::kPause - 1ms);
  CHECK(signals.Next(1s + 1ms) == nullptr);
  CHECK(Passed(signals, 2s) == std::vector{SIGTERM, SIGINT});
  CHECK_FALSE(signals.TimeLeft(2s));
}

TEST_CASE("a signal that others also received is not forwarded") {
  FrontSignals signals;
  signals.OnWitnessed({SIGINT, kTool}, 1s);
  signals.OnSignal({SIGINT, kTool}, 1s + 1ms);  // the children first
  signals.OnSignal({SIGTERM, kTool}, 1s + 2ms);
  signals.OnSignal({SIGTERM, kTool}, 1s + 2ms);  // timeout(1): alone, and all
  signals.OnWitnessed({SIGTERM, kTool}, 1s + 4ms);
  CHECK(Passed(signals, 2s).empty());
}

TEST_CASE("a different signal, sender or time is not a duplicate") {
  FrontSignals signals;
  signals.OnWitnessed({SIGINT, kTool}, 1s);
  signals.OnSignal({SIGTERM, kTool}, 1s);
  signals.OnSignal({SIGINT, kTool + 1}, 1s);
  CHECK(Passed(signals, 1s + 10ms) == std::vector{SIGTERM, SIGINT});
  signals.OnSignal({SIGINT, kTool}, 1s + 2 * FrontSignals::kBefore);
  CHECK(Passed(signals, 2s) == std::vector{SIGINT});
}

TEST_CASE("a sender that is still running is awaited for a limited time") {
  FrontSignals signals;
  signals.OnSignal({SIGINT, kTool}, 1s);
  Nanos now = 1s + FrontSignals::kPause;
  for (; signals.Postpone(now); now += FrontSignals::kPause) {
    CHECK(signals.Next(now) == nullptr);
  }
  CHECK(now == 1s + FrontSignals::kLongest);
  CHECK(signals.Next(now) != nullptr);
}

}  // namespace
}  // namespace ssi
