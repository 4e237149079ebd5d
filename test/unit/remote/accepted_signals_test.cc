#include "remote/calls/accepted_signals.h"

#include <csignal>
#include <optional>
#include <vector>

#include <catch2/catch.hpp>

namespace ssi {
namespace {

constexpr int kRealTime = 40;

QueuedSignal Make(int signal, int value, bool of_thread = false) {
  QueuedSignal made;
  made.info.si_signo = signal;
  made.info.si_value.sival_int = value;
  made.of_thread = of_thread;
  return made;
}

// The value of what has arrived, -1 for nothing.
int Arrive(AcceptedSignals& signals, int signal) {
  auto info = signals.Arrive(signal);
  return info ? info->si_value.sival_int : -1;
}

using Numbers = std::vector<int>;

TEST_CASE("one signal of each number is in flight at a time") {
  AcceptedSignals signals;
  signals.Add(Make(kRealTime, 1));
  signals.Add(Make(kRealTime, 2));
  signals.Add(Make(SIGUSR1, 3));
  CHECK(signals.TakeCarriersToSend() == Numbers{SIGUSR1, kRealTime});
  CHECK(signals.TakeCarriersToSend().empty());
  CHECK(Arrive(signals, kRealTime) == 1);
  CHECK(signals.TakeCarriersToSend() == Numbers{kRealTime});
  CHECK(Arrive(signals, kRealTime) == 2);
  CHECK(Arrive(signals, kRealTime) == -1);
  CHECK(signals.All().size() == 1);
}

TEST_CASE("a standard signal waits once in each queue") {
  AcceptedSignals signals;
  signals.Add(Make(SIGUSR1, 1));
  signals.Add(Make(SIGUSR1, 2));
  signals.Add(Make(SIGUSR1, 3, true));
  CHECK(signals.All().size() == 2);
  // The thread's own comes first.
  CHECK(signals.TakeCarriersToSend() == Numbers{SIGUSR1});
  CHECK(Arrive(signals, SIGUSR1) == 3);
  CHECK(signals.TakeCarriersToSend() == Numbers{SIGUSR1});
  CHECK(Arrive(signals, SIGUSR1) == 1);
  CHECK(signals.All().empty());
}

TEST_CASE("ignoring a signal leaves only the instance in flight") {
  AcceptedSignals signals;
  signals.Add(Make(kRealTime, 1));
  signals.Add(Make(kRealTime, 2));
  signals.Add(Make(SIGUSR1, 3));
  signals.TakeCarriersToSend();
  signals.Ignore(kRealTime);
  REQUIRE(signals.InFlight(kRealTime));
  CHECK(signals.All().size() == 2);
  signals.Lose(kRealTime);
  CHECK_FALSE(signals.InFlight(kRealTime));
  CHECK(signals.All().size() == 1);

  SECTION("one that comes later sets out") {
    signals.Add(Make(kRealTime, 4));
    CHECK(signals.TakeCarriersToSend() == Numbers{kRealTime});
    CHECK(Arrive(signals, kRealTime) == 4);
  }
}

TEST_CASE("an ignored signal that is not yet in flight is dropped") {
  AcceptedSignals signals;
  signals.Add(Make(SIGUSR1, 1, true));
  signals.Add(Make(SIGUSR2, 2));
  CHECK(signals.TakeCarriersToSend() == Numbers{SIGUSR1});
  signals.Ignore(SIGUSR2);
  CHECK(Arrive(signals, SIGUSR1) == 1);
  CHECK(signals.TakeCarriersToSend().empty());
}

}  // namespace
}  // namespace ssi
