// Signals that reach a stand-in: what is offered, in which order, and what
// becomes of the call under way.
#include "deputy/calls/home_signals.h"

#include <sys/syscall.h>

#include <cerrno>

#include "unit/deputy/calls/home_rig.h"

namespace ssi {
namespace {

using test::Home;
using test::InfoOf;
using test::kProgramBuffer;
using test::RequestFor;

// A call that waits, as number `id`.
void WaitIn(Home& home, std::uint64_t id) {
  REQUIRE(home.calls.OnCall(id, false, RequestFor(SYS_flock, {7, 0})));
  home.thread.Begin();
}

int ValueOf(const wire::SignalOffer& offer) {
  siginfo_t info{};
  REQUIRE(offer.info().size() == sizeof info);
  std::memcpy(&info, offer.info().data(), sizeof info);
  return info.si_value.sival_int;
}

TEST_CASE("an accepted signal ends the call, whose answer comes behind it",
          "[home_signals]") {
  Home home;
  home.Handle(SIGUSR1, SignalBit(SIGUSR2));
  WaitIn(home, 5);
  home.thread.Send(InfoOf(SIGUSR1, 42));
  home.Run();
  auto offer = home.Next().offer;
  CHECK(ValueOf(offer) == 42);
  CHECK(home.said.empty());
  CHECK(home.thread.Stopped());  // until there is an answer
  home.Answer(offer, true);
  CHECK(home.Next().result == kRestartSys);
  CHECK(home.thread.delivered.empty());
  CHECK_FALSE(home.thread.IsPending(SIGUSR1));
  // What the handler blocks is blocked here at once.
  CHECK(home.thread.mask() == (SignalBit(SIGUSR1) | SignalBit(SIGUSR2)));
}

TEST_CASE("a signal that a call raises is offered before its answer",
          "[home_signals]") {
  Home home;
  home.Handle(SIGUSR1);
  REQUIRE(home.calls.OnCall(5, false, RequestFor(SYS_flock, {7, 0})));
  home.thread.Begin(0);  // its result, which the agent has not seen
  home.thread.Send(InfoOf(SIGUSR1));
  home.Run();
  auto offer = home.Next().offer;
  CHECK(home.said.empty());
  home.Answer(offer, true);
  auto reply = home.Next();
  CHECK(reply.id == 5);
  CHECK(reply.result == 0);
}

TEST_CASE("a call that the program made before the signal came is begun",
          "[home_signals]") {
  Home home;
  home.Handle(SIGUSR1);
  REQUIRE(home.calls.OnCall(5, false, RequestFor(SYS_flock, {7, 0})));
  home.thread.Send(InfoOf(SIGUSR1));  // the agent has not got to it
  home.Run();
  home.Answer(home.Next().offer, true);
  CHECK(home.Next().result == kRestartSys);  // and was interrupted
  CHECK(home.calls.counts().at(SYS_flock) == 1);
}

TEST_CASE("a call is not begun any more once a signal ends the process",
          "[home_signals]") {
  Home home;
  REQUIRE(home.calls.OnCall(5, false, RequestFor(SYS_flock, {7, 0})));
  home.thread.Send(InfoOf(SIGTERM));  // the agent has not got to it
  home.Run();
  home.Answer(home.Next().offer, true);
  CHECK(home.Next().result == kRestartNoIntr);
  CHECK(home.calls.counts().empty());
}

TEST_CASE("refused signals are requeued in order and the call continues",
          "[home_signals]") {
  Home home;
  int signal = GENERATE(SIGUSR1, SIGRTMIN + 1);
  home.Handle(signal);
  WaitIn(home, 5);
  home.thread.Send(InfoOf(signal, 1));
  home.Run();
  auto offer = home.Next().offer;
  if (signal > SIGRTMIN) {
    home.thread.Send(InfoOf(signal, 2));
    home.thread.Send(InfoOf(signal, 3));
  }
  home.Answer(offer, false, SignalBit(SIGHUP));
  CHECK(home.thread.InCall());
  CHECK(home.said.empty());
  CHECK(home.thread.mask() == (SignalBit(SIGHUP) | SignalBit(signal)));
  CHECK(home.thread.Queued(signal) ==
        (signal > SIGRTMIN ? std::vector<int>{1, 2, 3} : std::vector<int>{1}));
  // The program unblocks it: it comes before the answer.
  home.thread.Return(0);
  home.Run();
  CHECK(home.Next().id == 5);
  home.TellMask(6, 0, true);
  home.thread.Begin();
  home.thread.Return(0);
  while (auto stop = home.thread.TakeStop()) {
    home.home_signals.OnStop(*stop);
  }
  CHECK(ValueOf(home.Next().offer) == 1);
}

TEST_CASE("one signal is offered at a time", "[home_signals]") {
  Home home;
  home.Handle(SIGUSR1, SignalBit(SIGUSR2));
  home.Handle(SIGUSR2);
  home.Handle(SIGTERM);
  home.thread.Send(InfoOf(SIGTERM, 3));
  home.thread.Send(InfoOf(SIGUSR2, 2));
  home.thread.Send(InfoOf(SIGUSR1, 1));
  home.Run();
  auto first = home.Next().offer;
  CHECK(ValueOf(first) == 1);
  CHECK(home.said.empty());
  wire::SignalOffer other;
  other.set_offer(first.offer() + 1);
  home.Answer(other, true);  // to nothing that was offered
  CHECK(home.said.empty());
  home.Answer(first, true);
  CHECK(ValueOf(home.Next().offer) == 3);  // the handler of the first blocks 2
  CHECK(home.thread.IsPending(SIGUSR2));
}

TEST_CASE("ignored signals are dropped here", "[home_signals]") {
  Home home;
  WaitIn(home, 5);
  home.thread.Send(InfoOf(SIGCHLD));
  home.thread.Send(InfoOf(SIGWINCH));
  home.Run();
  CHECK(home.said.empty());
  CHECK(home.thread.InCall());
  CHECK_FALSE(home.thread.Stopped());
}

TEST_CASE("a stop signal stops the stand-in and the call resumes afterwards",
          "[home_signals]") {
  Home home;
  WaitIn(home, 5);
  home.thread.Send(InfoOf(SIGTSTP));
  home.Run();
  CHECK(home.stopped == std::vector<int>{SIGTSTP});
  CHECK(home.thread.Stopped());
  CHECK(home.said.empty());
  home.thread.Send(InfoOf(SIGCONT));
  home.Run();
  CHECK(home.continued == 1);
  CHECK(home.thread.InCall());
  CHECK_FALSE(home.thread.Stopped());
}

TEST_CASE("a signal unblocked by a call's mask is offered with that mask",
          "[home_signals]") {
  Home home;
  home.Handle(SIGUSR1);
  std::uint64_t usual = SignalBit(SIGUSR1) | SignalBit(SIGHUP);
  home.TellMask(1, usual, true);
  home.Make(0);
  CHECK(home.thread.mask() == usual);
  (void)home.Next();
  supervisor::FakeMemory memory;
  memory.Map(kProgramBuffer, 8);
  std::uint64_t temporary = SignalBit(SIGTERM);
  memory.PutValue(kProgramBuffer, temporary);
  REQUIRE(home.calls.OnCall(
      5, false, RequestFor(SYS_rt_sigsuspend, {kProgramBuffer, 8}, memory)));
  home.thread.Begin(kRestartNoHand, temporary);
  home.thread.Send(InfoOf(SIGUSR1));
  home.Run();
  auto offer = home.Next().offer;
  CHECK(offer.temporary());
  CHECK(offer.temporary_mask() == temporary);
  home.Answer(offer, true);
  CHECK(home.Next().id == 5);
  CHECK(home.thread.mask() == (temporary | SignalBit(SIGUSR1)));
}

TEST_CASE("a hold waits for outstanding offers and then blocks all signals",
          "[home_signals]") {
  Home home;
  home.Handle(SIGUSR1);
  WaitIn(home, 5);
  home.thread.Send(InfoOf(SIGUSR1, 1));
  home.Run();
  auto offer = home.Next().offer;
  int held = 0;
  home.home_signals.Hold([&] { ++held; });
  home.Run();
  CHECK(held == 0);
  home.Answer(offer, true);
  CHECK(held == 1);
  CHECK(home.home_signals.held());
  home.thread.Send(InfoOf(SIGTERM, 2));
  home.Run();
  CHECK(home.thread.IsPending(SIGTERM));
  // The call has ended before, or its answer waits for the remote.
  home.home_signals.OnCancel(5);
  CHECK(home.Next().id == 5);
  CHECK(home.said.empty());
  home.home_signals.Release();
  home.Run();
  CHECK(ValueOf(home.Next().offer) == 2);
  CHECK(held == 1);
}

TEST_CASE("no reply resumes the program while signals are held",
          "[home_signals]") {
  Home home;
  WaitIn(home, 5);
  home.home_signals.Hold([] {});
  home.Run();
  REQUIRE(home.home_signals.held());
  CHECK(home.thread.InCall());
  home.thread.Return(0);
  home.Run();
  CHECK(home.said.empty());
  home.home_signals.OnCancel(5);
  CHECK(home.Next().result == 0);
}

// Else a handler that runs next would not end it.
TEST_CASE("a call that has waited is not taken for one that was not begun",
          "[home_signals]") {
  Home home;
  WaitIn(home, 5);
  home.home_signals.Hold([] {});
  home.Run();
  home.thread.LeaveForCall();
  home.home_signals.OnCancel(5);
  home.Run();
  CHECK(home.Next().result == kRestartSys);
  CHECK(home.said.empty());
}

TEST_CASE("a SIGSTOP that comes while all are held takes effect later",
          "[home_signals]") {
  Home home;
  home.home_signals.Hold([] {});
  home.Run();
  home.thread.Send(InfoOf(SIGSTOP));
  home.Run();
  CHECK(home.home_signals.stop_later());
  CHECK_FALSE(home.thread.Stopped());
  CHECK(home.thread.stops_again == 0);
  home.home_signals.Release();
  CHECK(home.thread.stops_again == 1);
  CHECK_FALSE(home.home_signals.stop_later());
}

TEST_CASE("a signal unblocked by a call's mask during a hold is requeued",
          "[home_signals]") {
  Home home;
  home.Handle(SIGUSR1);
  supervisor::FakeMemory memory;
  memory.Map(kProgramBuffer, 8);
  home.home_signals.Hold([] {});
  home.Run();
  REQUIRE(home.calls.OnCall(
      5, true, RequestFor(SYS_rt_sigsuspend, {kProgramBuffer, 8}, memory)));
  home.thread.Begin(kRestartNoHand, 0);
  home.thread.Send(InfoOf(SIGUSR1, 1));
  home.Run();
  CHECK(home.thread.Queued(SIGUSR1) == std::vector<int>{1});
  CHECK(home.thread.mask() == (kAllSignals & ~kNeverBlocked));
  // To be made again where the process goes.
  CHECK(home.Next().result == kRestartNoHand);
  CHECK(home.said.empty());
}

TEST_CASE("a process that has ended there answers no offer", "[home_signals]") {
  Home home;
  home.thread.Send(InfoOf(SIGUSR1));
  home.Run();
  auto offer = home.Next().offer;
  home.home_signals.GiveUpOffer();
  CHECK_FALSE(home.thread.Stopped());
  home.Answer(offer, false, 0);  // too late
  CHECK_FALSE(home.thread.IsPending(SIGUSR1));
}

}  // namespace
}  // namespace ssi
