// Two movers, as home and another node have them, and the links between them.
#include "migration/migration_driver.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <catch2/catch.hpp>

namespace ssi::migration {
namespace {

using Steps = std::vector<std::string>;

// Says at once that all is done, but for what a test lets fail or hang.
class Source : public SourceEndpoint {
 public:
  Source(Steps& steps, std::function<void(Event)> tell)
      : steps_(steps), tell_(std::move(tell)) {}

  std::string fails;  // a step, with the words "it fails"
  bool hangs = false;

  void Freeze() override { Do("freeze", Frozen{}); }
  void Settle() override { Do("settle", HomeCallsSettled{}); }
  void SendImage() override { Do("send", ImageSent{Checksum{7}}); }
  void Resume(const std::string& reason) override {
    steps_.push_back("resume: " + reason);
  }
  void Destroy(const std::string& /*reason*/) override {
    steps_.emplace_back("destroy");
  }
  void BecomeStandIn() override { steps_.emplace_back("stand in"); }

 private:
  void Do(const std::string& step, Event done) {
    steps_.push_back(step);
    if (step == fails) {
      tell_(StepFailed{"it fails"});
    } else if (!hangs) {
      tell_(std::move(done));
    }
  }

  Steps& steps_;
  std::function<void(Event)> tell_;
};

class Target : public TargetEndpoint {
 public:
  Target(Steps& steps, std::function<void(Event)> tell)
      : steps_(steps), tell_(std::move(tell)) {}

  Checksum has{7};

  void Check(const Ask& /*ask*/) override { Do("check", Admitted{"way"}); }
  void Receive() override { Do("receive", ImageArrived{}); }
  void Rebuild() override { Do("rebuild", Rebuilt{has}); }
  void StartProcess() override { Do("start", Started{}); }
  void Discard(const std::string& /*reason*/) override {
    steps_.emplace_back("discard");
  }

 private:
  void Do(const std::string& step, Event done) {
    steps_.push_back(step);
    tell_(std::move(done));
  }

  Steps& steps_;
  std::function<void(Event)> tell_;
};

// A place whose messages go to the mover of the other one.
class Place : public MigrationDriver::Site {
 public:
  Place(Loop& loop, Steps& steps) : mover(loop, *this), steps_(steps) {}

  MigrationDriver mover;
  MigrationDriver* other = nullptr;
  std::optional<Finished> finished;

  void Transmit(Role from, Role to, const Message& message) override {
    other->Feed(to, Received{from, message});
    if (std::holds_alternative<Accept>(message)) {
      other->Feed(to, PreCopied{});  // before this target has its image
    }
  }
  void OnNote(const std::string& text) override { steps_.push_back(text); }
  void OnFinished(Role role, const Finished& end) override {
    steps_.push_back(std::string(NameOf(role)) + " " + NameOf(end.outcome));
    if (role == Role::kHome) {
      finished = end;
    }
  }
  // The freeze alone has a short limit here.
  Nanos TimeLeft(TimerKind kind, Nanos limit, Nanos waited) override {
    if (kind != TimerKind::kFreeze) {
      return limit - waited;
    }
    asked_for_time.push_back(waited);
    return waited == Nanos(0) ? kShort : waited == kShort ? kMore : Nanos(0);
  }
  std::string DescribeBlocker() override { return "in read"; }

  static constexpr Nanos kShort = std::chrono::milliseconds(1);
  static constexpr Nanos kMore = std::chrono::milliseconds(2);
  std::vector<Nanos> asked_for_time;

 private:
  Steps& steps_;
};

class Decider : public HomeEnd {
 public:
  explicit Decider(Steps& steps) : steps_(steps) {}
  void StartPreCopy() override {}
  void RecordLocation() override { steps_.emplace_back("record"); }
  void BreakLink(Role peer) override {
    steps_.push_back(std::string("break link to ") + NameOf(peer));
  }
  void RefuseAbort(const std::string& /*reason*/) override {
    steps_.emplace_back("refuse abort");
  }

 private:
  Steps& steps_;
};

// A departure: home decides and is the source.
struct Departure {
  static constexpr MoveId kMove{5};

  Departure() {
    here.other = &there.mover;
    there.other = &here.mover;
    Move move;
    move.id = kMove;
    move.direction = Direction::kDeparture;
    move.source = "n1";
    move.target = "n2";
    here.mover.AddRole(HomeMachine(move), decider);
    here.mover.AddRole(SourceMachine(kMove, HomeIs::kHere), source);
    there.mover.AddRole(TargetMachine(kMove), target);
  }

  void Begin() {
    Ask ask;
    ask.move = kMove;
    here.mover.Feed(Role::kHome, MoveRequested{ask});
  }

  Loop loop;
  Steps steps;
  Place here{loop, steps};
  Place there{loop, steps};
  Decider decider{steps};
  Source source{steps, [this](Event event) {
                  here.mover.Feed(Role::kSource, std::move(event));
                }};
  Target target{steps, [this](Event event) {
                  there.mover.Feed(Role::kTarget, std::move(event));
                }};
};

TEST_CASE("a mover takes both ends through a migration", "[migration]") {
  Departure move;
  move.Begin();
  CHECK(move.steps == Steps{"check", "receive", "rebuild", "freeze", "settle",
                            "send", "record", "start", "target moved",
                            "home moved", "stand in", "source moved"});
  CHECK_FALSE(move.here.mover.HasActiveRole(Role::kHome));
  CHECK_FALSE(move.here.mover.HasActiveRole(Role::kSource));
  CHECK(move.there.mover.TargetState() == TargetMachine::State::kDone);
}

TEST_CASE("a failed step resumes the process at the source", "[migration]") {
  Departure move;
  move.source.fails = "send";
  move.Begin();
  REQUIRE(move.here.finished);
  CHECK(move.here.finished->outcome == Outcome::kStayed);
  CHECK(move.here.finished->by == Role::kHome);
  CHECK(std::ranges::count(move.steps, "resume: it fails") == 1);
  CHECK(std::ranges::count(move.steps, "discard") == 1);
  CHECK(std::ranges::count(move.steps, "start") == 0);
}

TEST_CASE("a checksum mismatch at the target aborts the migration",
          "[migration]") {
  Departure move;
  move.target.has = Checksum{8};
  move.Begin();
  REQUIRE(move.here.finished);
  CHECK(move.here.finished->outcome == Outcome::kStayed);
  CHECK(std::ranges::count(move.steps, "start") == 0);
  CHECK(std::ranges::count(move.steps, "discard") == 1);
}

TEST_CASE("the outcome shows that the target refused", "[migration]") {
  Departure move;
  // A target that is asked for another move refuses this one.
  move.there.mover.AddRole(TargetMachine(MoveId{6}), move.target);
  Ask other;
  other.move = MoveId{6};
  move.there.mover.Feed(Role::kTarget, Received{Role::kHome, other});
  move.Begin();
  REQUIRE(move.here.finished);
  CHECK(move.here.finished->by == Role::kTarget);
  CHECK_FALSE(move.here.mover.HasActiveRole(Role::kSource));  // it took no part
}

TEST_CASE("a timer gets the duration that the mover's owner grants",
          "[migration]") {
  Departure move;
  move.source.hangs = true;
  move.Begin();
  const Loop::Work work(move.loop);
  while (!move.here.finished) {
    move.loop.run_one();
  }
  CHECK(move.here.finished->outcome == Outcome::kStayed);
  CHECK(move.here.finished->reason.ends_with("in read"));
  CHECK(move.here.asked_for_time ==
        std::vector<Nanos>{Nanos(0), Place::kShort, Place::kShort,
                           Place::kShort + Place::kMore});
}

}  // namespace
}  // namespace ssi::migration
