// Runs a remote thread and its stand-in under random schedules. Despite
// disconnections, cancellations and holds, a call executes at most once, and a
// signal is handled once, in order, before the program continues.
#include <sys/syscall.h>

#include <array>
#include <cerrno>
#include <map>
#include <numeric>
#include <optional>
#include <random>
#include <set>
#include <vector>

#include <catch2/catch.hpp>

#include "process/change.h"
#include "proto/message.h"
#include "proto/session_frames.h"
#include "unit/deputy/calls/fake_connection.h"
#include "unit/deputy/calls/home_rig.h"
#include "unit/remote/fake_guest.h"
#include "unit/remote/forwarder_rig.h"

namespace ssi {
namespace {

namespace session = proto::session;

constexpr int kSignal = 40;  // queued, with values
constexpr std::uint64_t kSignalBit = SignalBit(kSignal);
constexpr KernelSigaction kHandler{0x1000, 0, 0, 0};

// Frames of the test's own, in the place of a move's.
enum class Move : std::uint64_t { kFreeze, kSettled, kGoOn };

void Say(test::FakeConnection::End& end, Move move) {
  end.Send(session::kMove, 0, static_cast<std::uint64_t>(move), {});
}

// The program, and what answers for it where it computes.
class AwayEnd {
 public:
  explicit AwayEnd(test::FakeConnection::End& line) : line_(line) {
    REQUIRE(state_.SetAction(kSignal, kHandler));
    guest_.blocks[kSignal] = 0;
    signals_.OnStarting();
    line_.on_frame = [this](const auto& header, auto payload) {
      OnFrame(header, payload);
    };
  }

  // It takes one step, if it can.
  void Compute(std::mt19937& random) {
    if (!CanCompute()) {
      return;
    }
    switch (random() % 8) {
      case 0:
        return MakeDescriptors();
      case 1:
        return SetMask(kSignalBit, [] {});
      case 2:
      case 3:
      case 4:
        return BeAlone();
      default:
        return Call();
    }
  }
  // Out of its handler, or with everything let in.
  void BeAlone() {
    if (!CanCompute()) {
      return;
    }
    if (!guest_.frames.empty()) {
      SetMask(guest_.frames.back(), [this] { guest_.ReturnFromHandler(); });
    } else if (guest_.mask != 0) {
      SetMask(0, [] {});
    }
  }
  void Interrupt() { away_.forwarder.Cancel(); }
  // What was said, in its order.
  void Transmit() {
    for (; !away_.sent.empty(); away_.sent.pop_front()) {
      const auto& frame = away_.sent.front();
      line_.Send(frame.type, frame.flags, frame.id, {frame.payload});
    }
    bool settled = frozen_ && !away_.forwarder.Outstanding();
    if (settled && !std::exchange(settled_, true)) {
      Say(line_, Move::kSettled);
    }
  }

  [[nodiscard]] bool Done() const {
    return begun_ == finished_ && !frozen_ && guest_.frames.empty() &&
           guest_.mask == 0;
  }
  [[nodiscard]] std::vector<int> Handled() const {
    std::vector<int> values;
    for (const auto& one : guest_.handled) {
      values.push_back(one.value);
    }
    return values;
  }

  // What home's kernel has done: how often a call, and which descriptors are
  // open that the program knows nothing of.
  std::map<std::uint64_t, int> made;
  std::set<int> open;

 private:
  bool CanCompute() {
    if (away_.forwarder.Outstanding() || frozen_) {
      return false;
    }
    guest_.Run(signals_);
    if (std::exchange(raised_, false)) {
      CHECK(guest_.handled.size() > handled_before_);
    }
    return true;
  }
  void Forward(int nr, const CallArgs& args, Forwarder::Finish finish) {
    ++begun_;
    guest_.Notify();
    signals_.OnCallTaken();
    const bool sent = away_.forwarder.Forward(
        *supervisor::FindCall(nr), args,
        [this, finish = std::move(finish)](std::int64_t result) {
          ++finished_;
          finish(result);
          signals_.BeforeAnswer();
          guest_.Answer();
        });
    REQUIRE(sent);
  }
  // Its number tells the call, and is its result. Each third one signals its
  // own process.
  void Call() {
    std::uint64_t number = ++calls_;
    Forward(SYS_flock, {number, 0}, [this, number](std::int64_t result) {
      INFO("call " << number << " gave " << result);
      bool was_made = result == static_cast<std::int64_t>(number);
      CHECK((was_made || IsRestart(result)));
      CHECK(made[number] == (was_made ? 1 : 0));
      raised_ = was_made && number % 3 == 0 && guest_.mask == 0;
      handled_before_ = guest_.handled.size();
    });
  }
  // Which it cannot be told of: home has to close both.
  void MakeDescriptors() {
    constexpr std::uint64_t kUnmapped = 0x5000;
    Forward(SYS_pipe2, {kUnmapped, 0}, [this](std::int64_t result) {
      CHECK((result == -EFAULT || IsRestart(result)));
      CHECK(open.empty());
    });
  }
  // As AwayCalls::ChangeMask does it.
  void SetMask(std::uint64_t mask, const std::function<void()>& then) {
    std::uint64_t old = std::exchange(thread_signals_.mask, mask);
    if ((old & ~mask) == 0) {
      Change change;
      change.kind = Change::Kind::kMask;
      change.mask = mask;
      Tell(change);
      guest_.mask = mask;
      then();
      return;
    }
    ++begun_;
    guest_.Notify();
    signals_.OnCallTaken();
    signals_.AwaitMask(mask);
    away_.forwarder.ChangeMask(mask, [=, this](std::int64_t result) {
      ++finished_;
      signals_.MaskArrived();
      if (IsRestart(result)) {
        thread_signals_.mask = old;
      } else {
        guest_.mask = mask;
        then();
      }
      guest_.Answer();
    });
  }
  void Tell(const Change& change) {
    line_.Send(session::kChange, 0,
               session::CallId(Raw(test::ForwarderRig::kTid), 0),
               {std::as_bytes(std::span(&change, 1))});
  }
  void OnFrame(const proto::FrameHeader& header,
               std::span<const std::byte> payload) {
    if (header.type == session::kReply) {
      REQUIRE(away_.forwarder.OnReply(header.id, payload));
    } else if (header.type == session::kSignal) {
      wire::SignalOffer offer;
      REQUIRE(proto::DecodeMessage(payload, offer));
      REQUIRE(signals_.OnOffer(offer));
      guest_.Run(signals_);
    } else {
      frozen_ = header.id == static_cast<std::uint64_t>(Move::kFreeze);
      settled_ = false;
      if (frozen_) {
        away_.forwarder.Cancel();
      }
    }
  }

  test::FakeConnection::End& line_;
  test::ForwarderRig away_;
  test::FakeGuest guest_;
  SignalState state_;
  ThreadSignals thread_signals_{state_, 0};
  AwaySignals signals_{{test::ForwarderRig::kTid, guest_, thread_signals_},
                       {.answer =
                            [this](const wire::SignalAnswer& answer) {
                              line_.Send(
                                  session::kSignalAnswer, 0, 0,
                                  {proto::EncodeMessage(answer).value()});
                            },
                        .tell = [this](const Change& change) { Tell(change); },
                        .interrupt_local = [] {},
                        .before_handler = [] {},
                        .may_dump_core =
                            [] {
                              return false;
                            }}};
  std::uint64_t calls_ = 0;
  int begun_ = 0;
  int finished_ = 0;
  bool raised_ = false;  // by the last call
  std::size_t handled_before_ = 0;
  bool frozen_ = false;
  bool settled_ = false;
};

// The stand-in, what serves it, and its kernel.
class HomeEnd {
 public:
  HomeEnd(test::FakeConnection::End& line, AwayEnd& away)
      : line_(line), away_(away) {
    REQUIRE(home_.state.SetAction(kSignal, kHandler));
    line_.on_frame = [this](const auto& header, auto payload) {
      OnFrame(header, payload);
    };
  }

  void Signal() { home_.thread.Send(test::InfoOf(kSignal, ++signals_)); }
  // All signals are held, then the program; and then it stays away after all.
  void TryToMove() {
    if (!std::exchange(moving_, true)) {
      home_.home_signals.Hold([this] { Say(line_, Move::kFreeze); });
    }
  }
  void Begin() {
    if (home_.thread.CanBegin()) {
      home_.thread.Begin();
      if (home_.thread.Call().number != SYS_flock) {
        Make();  // the others never wait
      }
    }
  }
  // The kernel has made what the agent is in.
  void Make() {
    if (home_.thread.Stopped() || !home_.thread.InCall() || result_) {
      return;
    }
    const AgentCall& call = home_.thread.Call();
    result_ = 0;
    if (call.number == SYS_flock) {
      ++away_.made[call.args[0]];
      result_ = static_cast<std::int64_t>(call.args[0]);
      if (call.args[0] % 3 == 0) {
        Signal();
      }
    } else if (call.number == SYS_pipe2) {
      std::array<int, 2> made{descriptors_ + 1, descriptors_ + 2};
      descriptors_ += 2;
      away_.open.insert(made.begin(), made.end());
      std::memcpy(reinterpret_cast<void*>(call.args[0]), made.data(),
                  sizeof made);
    } else if (call.number == SYS_close) {
      CHECK(away_.open.erase(static_cast<int>(call.args[0])) == 1);
    }
    home_.thread.Finish(*result_);
  }
  // Not before the signals that wait.
  void Return() {
    bool can = !home_.thread.Stopped() && home_.thread.InCall() &&
               !home_.thread.Queues()->AnyDeliverable();
    if (result_ && can) {
      home_.thread.Return(*result_);
    }
  }
  void TakeStop() {
    if (auto stop = home_.thread.TakeStop()) {
      home_.home_signals.OnStop(*stop);
    }
  }
  void TakeEnd() { home_.thread.TakeEnd(); }
  void Transmit() {
    for (const auto& said : home_.said) {
      if (said.id != 0) {
        line_.Send(session::kReply, 0, said.id, {said.frame});
      } else {
        line_.Send(session::kSignal, 0, 0,
                   {proto::EncodeMessage(said.offer).value()});
      }
    }
    home_.said.clear();
    if (!home_.thread.InCall()) {
      result_.reset();
    }
  }

  [[nodiscard]] int signals() const { return signals_; }
  [[nodiscard]] std::uint64_t mask() const { return home_.thread.mask(); }

 private:
  void OnFrame(const proto::FrameHeader& header,
               std::span<const std::byte> payload) {
    if (header.type == session::kCall) {
      REQUIRE(home_.calls.OnCall(
          header.id, (header.flags & session::kFollowing) != 0, payload));
    } else if (header.type == session::kChange) {
      REQUIRE(home_.calls.OnChange(
          header.id, (header.flags & session::kAnswerWanted) != 0, payload));
    } else if (header.type == session::kCancel) {
      home_.home_signals.OnCancel(header.id);
    } else if (header.type == session::kSignalAnswer) {
      wire::SignalAnswer answer;
      REQUIRE(proto::DecodeMessage(payload, answer));
      home_.home_signals.OnAnswer(answer);
    } else {
      home_.home_signals.AwaitQuiet([this] {
        moving_ = false;
        Say(line_, Move::kGoOn);
      });
      home_.home_signals.Release();
    }
  }

  test::FakeConnection::End& line_;
  AwayEnd& away_;
  test::Home home_;
  std::optional<std::int64_t> result_;  // of the call that the agent is in
  int descriptors_ = 100;
  int signals_ = 0;
  bool moving_ = false;
};

class World {
 public:
  explicit World(unsigned seed) : random_(seed) {}

  void Run(int steps) {
    for (int i = 0; i < steps; ++i) {
      switch (random_() % 24) {
        case 0:
          away_.Interrupt();
          break;
        case 1:
          line_.Cut();
          break;
        case 2:
          home_.Signal();
          break;
        case 3:
          home_.TryToMove();
          break;
        default:
          GoOn(random_() % 8);
      }
      Transmit();
    }
    Finish();
  }

 private:
  void GoOn(unsigned what) {
    constexpr std::size_t kMostBytes = 400;
    switch (what) {
      case 0:
        return away_.Compute(random_);
      case 1:
        return line_.Carry(line_.away, line_.home, random_() % kMostBytes);
      case 2:
        return line_.Carry(line_.home, line_.away, random_() % kMostBytes);
      case 3:
        return home_.Begin();
      case 4:
        return home_.Make();
      case 5:
        return home_.Return();
      case 6:
        return home_.TakeStop();
      default:
        return home_.TakeEnd();
    }
  }
  void Transmit() {
    away_.Transmit();
    home_.Transmit();
  }
  // The program does nothing more but to handle what waits.
  void Finish() {
    constexpr int kRounds = 2000;
    std::vector<int> all;
    for (int i = 0; i < kRounds; ++i) {
      away_.BeAlone();
      for (unsigned what = 1; what < 8; ++what) {
        Transmit();
        GoOn(what);
      }
      all.resize(static_cast<std::size_t>(home_.signals()));
      if (away_.Done() && away_.Handled().size() == all.size() &&
          home_.mask() == 0) {
        break;
      }
    }
    std::iota(all.begin(), all.end(), 1);
    CHECK(away_.Done());
    CHECK(away_.Handled() == all);
    CHECK(home_.mask() == 0);
  }

  std::mt19937 random_;
  test::FakeConnection line_;
  AwayEnd away_{line_.away};
  HomeEnd home_{line_.home, away_};
};

TEST_CASE("in any schedule a call is made once and a signal handled once",
          "[both_ends]") {
  constexpr unsigned kSchedules = 500;
  for (unsigned seed = 0; seed < kSchedules; ++seed) {
    INFO("seed " << seed);
    World(seed).Run(400);
  }
}

}  // namespace
}  // namespace ssi
