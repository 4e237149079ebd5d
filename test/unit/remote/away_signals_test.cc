// Tests how signals that home offers are delivered to a remote thread.
#include "remote/calls/away_signals.h"

#include <cstring>

#include <catch2/catch.hpp>

#include "unit/remote/fake_guest.h"

namespace ssi {
namespace {

using Handled = test::FakeGuest::Handled;

constexpr std::uint64_t kUsr1 = SignalBit(SIGUSR1);
constexpr std::uint64_t kUsr2 = SignalBit(SIGUSR2);
constexpr std::uint64_t kTerm = SignalBit(SIGTERM);
constexpr int kWithValue = 40;

struct Rig {
  wire::SignalOffer OfferOf(int signal, int value) {
    siginfo_t info{};
    info.si_signo = signal;
    info.si_code = SI_QUEUE;
    info.si_value.sival_int = value;
    wire::SignalOffer offer;
    offer.set_offer(++offers);
    offer.set_info(&info, sizeof info);
    return offer;
  }
  void Offer(int signal, int value = 0) {
    REQUIRE(signals.OnOffer(OfferOf(signal, value)));
  }
  void OfferWith(std::uint64_t temporary_mask, int signal, int value) {
    auto offer = OfferOf(signal, value);
    offer.set_temporary(true);
    offer.set_temporary_mask(temporary_mask);
    REQUIRE(signals.OnOffer(offer));
  }
  void Handle(int signal, std::uint64_t mask = 0) {
    constexpr std::uint64_t kHandler = 0x1000;
    REQUIRE(state.SetAction(signal, {kHandler, 0, 0, mask}));
    guest.blocks[signal] = mask;
  }
  void Run() { guest.Run(signals); }
  // Whether the newest answer accepts its offer.
  [[nodiscard]] bool Accepted() const {
    REQUIRE(answers.size() == offers);
    CHECK(answers.back().offer() == offers);
    return answers.back().accepted();
  }

  std::uint64_t offers = 0;
  test::FakeGuest guest;
  SignalState state;
  ThreadSignals thread_signals{state, 0};
  std::vector<wire::SignalAnswer> answers;
  std::vector<Change> told;
  int interrupted = 0;
  AwaySignals signals{
      {HomePid{12}, guest, thread_signals},
      {.answer =
           [this](const wire::SignalAnswer& answer) {
             answers.push_back(answer);
           },
       .tell = [this](const Change& change) { told.push_back(change); },
       .interrupt_local = [this] { ++interrupted; },
       .before_handler = [] {},
       .may_dump_core =
           [] {
             return false;
           }}};
};

struct Started : Rig {
  Started() { signals.OnStarting(); }
};

TEST_CASE("a running thread is asked for its mask before an offer is answered",
          "[away_signals]") {
  Started rig;
  rig.Handle(SIGUSR1, kTerm);
  rig.Offer(SIGUSR1, 42);
  CHECK(rig.answers.empty());
  rig.Run();
  CHECK(rig.Accepted());
  CHECK(rig.guest.handled ==
        std::vector{Handled{SIGUSR1, 42, kUsr1 | kTerm, 0}});
  REQUIRE(rig.told.size() == 1);
  CHECK(rig.told[0].mask == (kUsr1 | kTerm));
  // By which the next offer is judged.
  rig.Offer(SIGTERM);
  rig.Run();
  CHECK_FALSE(rig.Accepted());
  CHECK(rig.answers.back().mask() == (kUsr1 | kTerm));
  rig.guest.ReturnFromHandler();
  rig.Offer(SIGTERM);
  rig.Run();
  CHECK(rig.Accepted());
  CHECK(rig.guest.by_default == std::vector{SIGTERM});
}

TEST_CASE("before it runs a thread has the mask that it came with",
          "[away_signals]") {
  Rig rig;
  rig.guest.Notify();
  rig.guest.mask = ~std::uint64_t{0};
  rig.thread_signals.mask = kUsr1;
  rig.Offer(SIGUSR1);
  CHECK_FALSE(rig.Accepted());
  rig.Offer(SIGTERM);
  CHECK(rig.Accepted());
}

TEST_CASE("an offer to a thread that waits in a call is answered at once",
          "[away_signals]") {
  Started rig;
  rig.Handle(SIGUSR1);
  rig.guest.Notify();
  rig.Offer(SIGUSR1, 7);
  CHECK(rig.Accepted());
  CHECK(rig.interrupted == 1);
  rig.Run();
  CHECK(rig.guest.handled.empty());
  rig.guest.Answer();
  rig.Run();
  CHECK(rig.guest.handled == std::vector{Handled{SIGUSR1, 7, kUsr1, 0}});
}

TEST_CASE("offers are judged by a mask change that is in progress",
          "[away_signals]") {
  Started rig;
  rig.guest.mask = kUsr1;
  rig.guest.Notify();
  rig.Offer(SIGUSR1);
  CHECK_FALSE(rig.Accepted());
  rig.signals.AwaitMask(0);
  rig.Offer(SIGUSR1);
  CHECK(rig.Accepted());
  rig.signals.MaskArrived();
  rig.Offer(SIGUSR1);
  CHECK_FALSE(rig.Accepted());
}

TEST_CASE("signals of one number keep their values and their order",
          "[away_signals]") {
  Started rig;
  rig.Handle(kWithValue);
  rig.guest.Notify();
  for (int value : {1, 2, 3}) {
    rig.Offer(kWithValue, value);
    CHECK(rig.Accepted());
  }
  CHECK(rig.signals.Undelivered().size() == 3);
  rig.guest.Answer();
  std::vector<int> values;
  for (int i = 0; i < 3; ++i) {
    rig.Run();
    REQUIRE(rig.guest.handled.size() == values.size() + 1);
    values.push_back(rig.guest.handled.back().value);
    rig.guest.ReturnFromHandler();
  }
  CHECK(values == std::vector{1, 2, 3});
  CHECK(rig.signals.Undelivered().empty());
}

TEST_CASE("a handler runs under its call's mask and restores the one before",
          "[away_signals]") {
  Started rig;
  rig.Handle(SIGUSR1);
  rig.Handle(SIGUSR2);
  constexpr std::uint64_t kUsual = kUsr1 | kUsr2 | kTerm;
  rig.guest.mask = kUsual;
  rig.guest.Notify();
  rig.OfferWith(kTerm, SIGUSR1, 1);  // as sigsuspend with SIGTERM blocked
  CHECK(rig.Accepted());
  rig.Offer(SIGUSR2, 2);  // the call lets that in, too
  CHECK(rig.Accepted());
  rig.Offer(SIGTERM);
  CHECK_FALSE(rig.Accepted());
  CHECK(rig.answers.back().mask() == kUsual);
  rig.signals.BeforeAnswer();
  rig.guest.Answer();
  rig.Run();
  CHECK(rig.guest.handled ==
        std::vector{Handled{SIGUSR1, 1, kTerm | kUsr1, kUsual},
                    Handled{SIGUSR2, 2, kTerm | kUsr1 | kUsr2, kTerm | kUsr1}});
}

TEST_CASE("a call's mask is taken back where its signal is gone",
          "[away_signals]") {
  Started rig;
  rig.Handle(SIGUSR1);
  rig.guest.mask = kUsr1;
  rig.guest.Notify();
  rig.OfferWith(0, SIGUSR1, 1);
  SECTION("the kernel has thrown it away") {
    rig.guest.Lose(SIGUSR1);
  }
  SECTION("the program ignores it by now") {
    REQUIRE(rig.state.SetAction(SIGUSR1, {kSigIgnore, 0, 0, 0}));
  }
  rig.signals.BeforeAnswer();
  rig.guest.Answer();
  rig.Run();
  CHECK(rig.guest.mask == kUsr1);
  CHECK(rig.guest.handled.empty());
  CHECK(rig.signals.Undelivered().empty());
  CHECK(rig.guest.place() == GuestThread::Place::kRunning);
  // Home took it for handled, with what its handler blocks.
  REQUIRE_FALSE(rig.told.empty());
  CHECK(rig.told.back().kind == Change::Kind::kMask);
}

TEST_CASE("an accepted signal that would now stop the process goes home",
          "[away_signals]") {
  Started rig;
  rig.Handle(SIGTSTP);
  rig.guest.Notify();
  rig.Offer(SIGTSTP, 9);
  CHECK(rig.Accepted());
  REQUIRE(rig.state.SetAction(SIGTSTP, {}));
  rig.guest.Answer();
  rig.Run();
  CHECK(rig.guest.kept);
  auto left = rig.signals.Undelivered();
  REQUIRE(left.size() == 1);
  CHECK(left[0].info.si_value.sival_int == 9);
}

TEST_CASE("a signal lost in flight makes room for the next", "[away_signals]") {
  Started rig;
  rig.Handle(kWithValue);
  rig.guest.Notify();
  rig.Offer(kWithValue, 1);
  rig.Offer(kWithValue, 2);
  rig.guest.Lose(kWithValue);
  rig.signals.DropLost();
  rig.guest.Answer();
  rig.Run();
  REQUIRE(rig.guest.handled.size() == 1);
  CHECK(rig.guest.handled[0].value == 2);
}

TEST_CASE("a batch system's warning is not for the program", "[away_signals]") {
  Started rig;
  const int signal = GENERATE(SIGUSR1, SIGUSR2, SIGTERM, SIGCONT);
  rig.Handle(signal);
  rig.guest.SendFromHere(signal);
  rig.Run();
  CHECK(rig.guest.handled.empty());
  CHECK(rig.guest.by_default.empty());
  CHECK(rig.guest.place() == GuestThread::Place::kRunning);
}

TEST_CASE("signals accepted on the previous node are delivered",
          "[away_signals]") {
  Started rig;
  rig.Handle(SIGUSR1);
  siginfo_t info{};
  info.si_signo = SIGUSR1;
  info.si_value.sival_int = 5;
  rig.signals.RestoreUndelivered({{info, true}});
  rig.Run();
  CHECK(rig.guest.handled == std::vector{Handled{SIGUSR1, 5, kUsr1, 0}});
}

TEST_CASE("an offer of no signal breaks the protocol", "[away_signals]") {
  Started rig;
  rig.guest.Notify();
  auto refused = [&](const wire::SignalOffer& offer) {
    auto status = rig.signals.OnOffer(offer);
    return !status && status.error().code == ErrorCode::kProtocol;
  };
  CHECK(refused({}));
  CHECK(refused(rig.OfferOf(0, 0)));
  CHECK(refused(rig.OfferOf(65, 0)));
  CHECK(rig.answers.empty());
}

}  // namespace
}  // namespace ssi
