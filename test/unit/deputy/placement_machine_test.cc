// Tests the placement state machine with single events and with random
// histories in which anything may fail.
#include "deputy/placement_machine.h"

#include <random>

#include <catch2/catch.hpp>

namespace ssi::placement {
namespace {

using S = Machine::State;
using namespace std::chrono_literals;

template <typename T>
const T* Find(const Actions& actions) {
  for (const auto& action : actions) {
    if (const T* found = std::get_if<T>(&action)) {
      return found;
    }
  }
  return nullptr;
}

Need Execve() {
  return {59, HostPid{7}, "only home executes programs"};
}

Need Copy() {
  return {{}, HostPid{7}, "it copies", true};
}
Need Recall() {
  return {{}, {}, "a file changed", true};
}

// Away on n2, because somebody asked for it.
Machine AwayOnN2() {
  Machine machine("n1");
  (void)machine.On(Asked{"n2", "test"});
  (void)machine.On(Moved{});
  REQUIRE(machine.state() == S::kAway);
  return machine;
}

TEST_CASE("a process returns after a call at home, and backs off on a repeat") {
  Machine machine = AwayOnN2();
  const auto* home = Find<Return>(machine.On(Needed{Execve(), 1s}));
  REQUIRE(home != nullptr);
  CHECK(machine.place() == "n2");
  const auto arrived = machine.On(Moved{});
  REQUIRE(Find<TraceCall>(arrived) != nullptr);
  CHECK(Find<TraceCall>(arrived)->need.thread == HostPid{7});
  const auto over = machine.On(RunOver{});
  REQUIRE(Find<Depart>(over) != nullptr);
  CHECK(Find<Depart>(over)->node == "n2");
  (void)machine.On(Moved{});

  // At once again: it stays for longer each time, untraced.
  Nanos rest{};
  for (int i = 0; i < 10; ++i) {
    (void)machine.On(Needed{Execve(), 1ms});
    (void)machine.On(Moved{});
    const auto rests = machine.On(RunOver{});
    REQUIRE(machine.state() == S::kResting);
    CHECK(Find<LetRun>(rests) != nullptr);
    REQUIRE(Find<StartTimer>(rests) != nullptr);
    CHECK(Find<StartTimer>(rests)->time >= rest);
    rest = Find<StartTimer>(rests)->time;
    CHECK(Find<Depart>(machine.On(TimeUp{})) != nullptr);
    (void)machine.On(Moved{});
  }
  CHECK(rest == 2s);
}

TEST_CASE("a request to come home succeeds at once during a back-off at home") {
  Machine machine = AwayOnN2();
  (void)machine.On(Needed{Execve(), 1ms});
  (void)machine.On(Moved{});
  (void)machine.On(RunOver{});
  REQUIRE(machine.state() == S::kResting);
  const auto asked = machine.On(Asked{"n1", "test"});
  CHECK(Find<StopTimer>(asked) != nullptr);
  REQUIRE(Find<Answer>(asked) != nullptr);
  CHECK(Find<Answer>(asked)->outcome == Answer::Outcome::kMoved);
  CHECK(machine.place() == "n1");
  CHECK(machine.On(TimeUp{}).empty());
}

TEST_CASE("a failed migration keeps the previous placement") {
  Machine machine = AwayOnN2();
  (void)machine.On(Asked{"n3", "test"});
  (void)machine.On(Reached{});
  (void)machine.On(Stayed{"full", Obstacle::kNode});
  // It comes home for a call, and goes back to n2, not to n3.
  (void)machine.On(Needed{Execve(), 1s});
  (void)machine.On(Moved{});
  const auto over = machine.On(RunOver{});
  REQUIRE(Find<Depart>(over) != nullptr);
  CHECK(Find<Depart>(over)->node == "n2");
}

TEST_CASE("a required return home is retried until it succeeds") {
  Machine machine = AwayOnN2();
  Actions last = machine.On(Needed{Execve(), 1s});
  bool told = false;
  for (int i = 0; i < 20; ++i) {
    REQUIRE(Find<Return>(last) != nullptr);
    if (i % 3 == 0) {
      CHECK(Find<Return>(machine.On(NotNow{"stopped"})) == nullptr);
      last = machine.On(CanLeave{});
    } else {
      const auto stayed = machine.On(Stayed{"broken", Obstacle::kProcess});
      told = told || Find<WarnCannotReturn>(stayed) != nullptr;
      REQUIRE(Find<StartTimer>(stayed) != nullptr);
      last = machine.On(TimeUp{});
    }
  }
  CHECK(told);
  CHECK(Find<TraceCall>(machine.On(Moved{})) != nullptr);
}

TEST_CASE("an attempt that is given up is not repeated at once") {
  Machine machine = AwayOnN2();
  auto pause_after = [&machine](const Event& event) {
    const auto stayed = machine.On(event);
    REQUIRE(Find<StartTimer>(stayed) != nullptr);
    const Nanos pause = Find<StartTimer>(stayed)->time;
    REQUIRE(Find<Return>(machine.On(TimeUp{})) != nullptr);
    return pause;
  };
  const Stayed broken{"broken", Obstacle::kProcess};
  (void)machine.On(Needed{Execve(), 1s});
  const Nanos first = pause_after(broken);
  CHECK(first < 1s);
  Nanos last = first;
  for (int i = 0; i < 20; ++i) {
    const Nanos pause = pause_after(broken);
    CHECK(pause >= last);
    last = pause;
  }
  CHECK(last == 1min);
  // Once it has been home it begins anew.
  (void)machine.On(Moved{});
  (void)machine.On(RunOver{});
  (void)machine.On(Moved{});
  (void)machine.On(Needed{Execve(), 1s});
  CHECK(pause_after(broken) == first);
}

TEST_CASE("a failed remote start falls back to home and is reported") {
  Machine machine("n1");
  CHECK(Find<TraceToEntry>(machine.On(Begun{"n2"})) != nullptr);
  CHECK(machine.place() == "n2");
  CHECK(Find<Depart>(machine.On(RunOver{})) != nullptr);
  const auto stayed = machine.On(Stayed{"it is full", Obstacle::kNode});
  REQUIRE(Find<WarnStartsAtHome>(stayed) != nullptr);
  CHECK(Find<WarnStartsAtHome>(stayed)->reason == "it is full");
  CHECK(machine.state() == S::kHome);
  CHECK(machine.place() == "n1");
}

TEST_CASE("the node for the next exec can be chosen and withdrawn") {
  Machine machine("n1");
  CHECK(Find<TraceToExec>(machine.On(Chosen{"n2"})) != nullptr);
  CHECK(Find<Answer>(machine.On(Traced{})) != nullptr);
  SECTION("it executes it") {
    const auto entry = machine.On(RunOver{});
    REQUIRE(Find<Depart>(entry) != nullptr);
    CHECK(Find<Depart>(entry)->node == "n2");
  }
  SECTION("it could not") {
    CHECK(Find<EndTrace>(machine.On(Chosen{})) != nullptr);
    CHECK(Find<LetRun>(machine.On(RunOver{})) != nullptr);
    CHECK(machine.state() == S::kHome);
  }
  SECTION("away it comes home for it, and goes from there") {
    machine = AwayOnN2();
    CHECK(Find<Answer>(machine.On(Chosen{"n3"})) != nullptr);
    (void)machine.On(Needed{Execve(), 1s});
    (void)machine.On(Moved{});
    const auto over = machine.On(RunOver{});
    REQUIRE(Find<Depart>(over) != nullptr);
    CHECK(Find<Depart>(over)->node == "n3");
  }
}

TEST_CASE("home executes a program for a remote process") {
  Machine machine = AwayOnN2();
  CHECK(Find<Answer>(machine.On(Chosen{"n3"})) != nullptr);
  (void)machine.On(Executing{});
  CHECK(Find<Answer>(machine.On(Asked{"n1", "test"}))->outcome ==
        Answer::Outcome::kStayed);
  SECTION("it begins where it belongs") {
    CHECK(Find<TraceToEntry>(machine.On(Executed{1s})) != nullptr);
    const auto entry = machine.On(RunOver{});
    REQUIRE(Find<Depart>(entry) != nullptr);
    CHECK(Find<Depart>(entry)->node == "n3");
  }
  SECTION("one that fails leaves all as it was") {
    (void)machine.On(Needed{{{}, {}, "its owner"}, 1s});
    const auto failed = machine.On(NotExecuted{});
    REQUIRE(Find<Return>(failed) != nullptr);
    CHECK(Find<Return>(failed)->reason == "its owner");
  }
}

TEST_CASE("a child forked remotely belongs there, and its programs at home") {
  Machine machine("n1");
  CHECK(machine.On(Born{"n2"}).empty());
  CHECK(machine.place() == "n2");
  SECTION("it goes back from a call") {
    (void)machine.On(Needed{{101, HostPid{7}, "ptrace"}, 1s});
    CHECK(Find<TraceCall>(machine.On(Moved{})) != nullptr);
    CHECK(Find<Depart>(machine.On(RunOver{}))->node == "n2");
    (void)machine.On(Moved{});
    (void)machine.On(Executing{});
    CHECK(Find<LetBegin>(machine.On(Executed{1s})) != nullptr);
  }
  SECTION("it executes a program") {
    (void)machine.On(Executing{});
    CHECK(Find<LetBegin>(machine.On(Executed{1s})) != nullptr);
  }
  SECTION("it comes home to execute one") {
    (void)machine.On(Needed{Execve(), 1s});
    CHECK(Find<LetRun>(machine.On(Moved{})) != nullptr);
  }
  CHECK(machine.place() == "n1");
}

Nanos RestIn(const Actions& actions) {
  const auto* timer = Find<StartTimer>(actions);
  return timer == nullptr ? Nanos(0) : timer->time;
}

// A process on n2 that visits home.
struct Commuter {
  // Returns its rest at home, after which it must be on n2 again.
  Nanos VisitFor(const Need& need, const Stay& stay) {
    (void)machine.On(Needed{need, stay.length});
    Actions actions = machine.On(Moved{stay.downtime, work += stay.work});
    CHECK(Find<WatchChildren>(actions) != nullptr);
    actions = need.call ? machine.On(RunOver{}) : actions;
    const Nanos rest = RestIn(actions);
    actions = rest > 0s ? machine.On(TimeUp{}) : actions;
    const auto* depart = Find<Depart>(actions);
    REQUIRE((depart != nullptr && depart->node == "n2" && depart->ends_visit));
    (void)machine.On(Moved{});
    return rest;
  }
  Nanos LastOfMany(const Need& need, const Stay& stay) {
    for (int i = 0; i < 20; ++i) {
      VisitFor(need, stay);
    }
    return VisitFor(need, stay);
  }

  Machine machine = AwayOnN2();
  Nanos work{};
};

TEST_CASE("occasional visits stay short, also after a burst") {
  const Need need = GENERATE(Execve(), Copy(), Recall());
  Commuter process;
  CHECK(process.LastOfMany(need, {3s, 3s, 10ms}) <= 50ms);
  CHECK(process.LastOfMany(need, {1ms, 1ms, 10ms}) >= 2s);
  CHECK(process.VisitFor(need, {3s, 3s, 10ms}) <= 150ms);
}

TEST_CASE("a process that always needs home spends little time on attempts") {
  Commuter process;
  SECTION("its migrations are slow") {
    CHECK(process.LastOfMany(Execve(), {500ms, 500ms, 2s}) >= 80s);
  }
  SECTION("its stays are long only because its accesses are slow") {
    process.VisitFor(Copy(), {1h, 1h, 10ms});
    CHECK(process.LastOfMany(Copy(), {1s, -20ms, 10ms}) >= 20s);
  }
}

TEST_CASE("a process that cannot go back tries again until its node refuses") {
  Machine machine = AwayOnN2();
  (void)machine.On(Needed{Copy(), 1s});
  CHECK(RestIn(machine.On(Moved{10ms, 1s})) > 0s);
  CHECK(machine.DescribeVisit().contains("(it copies); goes back to n2"));
  CHECK_FALSE(machine.IsKeptHome());
  Nanos rest{};
  for (int i = 0; i < 20; ++i) {
    REQUIRE(Find<Depart>(machine.On(TimeUp{})) != nullptr);
    rest = RestIn(machine.On(Stayed{"it is stopped"}));
  }
  CHECK(rest == 1min);
  CHECK(machine.IsKeptHome());
  CHECK(machine.DescribeVisit().contains("back to n2: it is stopped"));
  (void)machine.On(TimeUp{});
  CHECK(RestIn(machine.On(Stayed{"closed", Obstacle::kNode})) == 0s);
  CHECK(machine.place() == "n1");
  CHECK(machine.DescribeVisit() == "");
}

TEST_CASE("a child forked during a visit follows, but its programs do not") {
  Machine machine("n1");
  CHECK(Find<StartTimer>(machine.On(Assigned{"n2", true})) != nullptr);
  CHECK(Find<Depart>(machine.On(TimeUp{})) != nullptr);
  (void)machine.On(Moved{});
  CHECK(machine.place() == "n2");
  (void)machine.On(Executing{});
  CHECK(Find<LetBegin>(machine.On(Executed{1s})) != nullptr);
}

// The deputy and the rest of the world: does what the machine asks for, well or
// not, and at its own pace.
class World {
 public:
  explicit World(std::uint32_t seed) : random_(seed) {}

  void Step() {
    std::vector<Event> may = Possible();
    Feed(may[std::uniform_int_distribution<std::size_t>(
        0, may.size() - 1)(random_)]);
  }
  // From now on nothing fails: true where it gets what it needs.
  bool Settle() {
    for (int i = 0; i < 10 && !needed_.empty(); ++i) {
      Feed(GoodEvent());
    }
    return needed_.empty();
  }

  Machine machine{"n1"};
  int asked = 0;
  int answered = 0;
  bool away = false;

 private:
  enum class Work : std::uint8_t {
    kNone,
    kDepart,
    kReturn,
    kReach,
    kOnward,
    kRun,
    kExpect,
    kExecute
  };

  [[nodiscard]] std::vector<Event> Possible() const {
    std::vector<Event> may;
    if (asked == answered) {
      may.insert(may.end(),
                 {Asked{"n1", ""}, Asked{"n2", ""}, Asked{"n3", ""}});
    }
    if (away && work_ != Work::kRun) {
      may.insert(may.end(),
                 {Needed{Execve(), 1s}, Needed{Execve(), 1ms},
                  Needed{{{}, {}, "its owner"}, 1s}, Needed{Copy(), 1ms},
                  Needed{Recall(), 1s}, CanLeave{}});
    }
    if (machine.state() == S::kAway) {
      may.emplace_back(Executing{});
    }
    if (timer_) {
      may.emplace_back(TimeUp{});
    }
    switch (work_) {
      case Work::kNone:
        break;
      case Work::kReturn:
        may.emplace_back(NotNow{"stopped"});
        [[fallthrough]];
      case Work::kDepart:
      case Work::kOnward:
        may.insert(may.end(), {Moved{}, Moved{}, Stayed{"broken", {}}});
        break;
      case Work::kReach:
        may.insert(may.end(), {Reached{}, Stayed{"full", {}}});
        break;
      case Work::kExpect:
        may.insert(may.end(), {Traced{}, Traced{}, Stayed{"by strace", {}}});
        break;
      case Work::kRun:
        may.insert(may.end(), {RunOver{}, RunOver{}, LetGo{}});
        break;
      case Work::kExecute:
        may.insert(may.end(), {Executed{1s}, Executed{1ms}, NotExecuted{}});
        break;
    }
    return may;
  }

  [[nodiscard]] Event GoodEvent() const {
    switch (work_) {
      case Work::kRun:
        return RunOver{};
      case Work::kReach:
        return Reached{};
      case Work::kExpect:
        return Traced{};
      case Work::kExecute:
        return NotExecuted{};
      case Work::kNone:
        return timer_ ? Event(TimeUp{}) : Event(CanLeave{});
      default:
        return Moved{};
    }
  }

  void Feed(const Event& event) {
    if (work_ == Work::kOnward && std::holds_alternative<Moved>(event)) {
      CHECK(machine.On(Switched{}).empty());
    }
    if (std::holds_alternative<Asked>(event) ||
        std::holds_alternative<Chosen>(event)) {
      ++asked;
    } else if (std::holds_alternative<TimeUp>(event)) {
      timer_ = false;
    } else if (const auto* needed = std::get_if<Needed>(&event)) {
      needed_ = needed->need.reason;
    } else if (std::holds_alternative<Moved>(event)) {
      away = work_ != Work::kReturn;
      if (work_ == Work::kReturn || work_ == Work::kOnward) {
        needed_.clear();
      }
      work_ = Work::kNone;
    } else if (std::holds_alternative<Reached>(event)) {
      work_ = Work::kOnward;
    } else if (std::holds_alternative<Traced>(event)) {
      work_ = Work::kRun;
    } else if (std::holds_alternative<Executing>(event)) {
      timer_ = false;
      Begin(Work::kExecute);
    } else if (std::holds_alternative<Executed>(event)) {
      away = false;
      needed_.clear();  // with the thread that did
      work_ = Work::kNone;
    } else if (!std::holds_alternative<CanLeave>(event)) {
      work_ = Work::kNone;
    }
    for (const auto& action : machine.On(event)) {
      std::visit([this](const auto& what) { Do(what); }, action);
    }
  }

  void Begin(Work work) {
    REQUIRE(work_ == Work::kNone);  // one thing at a time
    REQUIRE_FALSE(timer_);
    work_ = work;
  }
  void Do(const Depart& depart) {
    CHECK(depart.node != "n1");
    CHECK_FALSE(away);
    Begin(Work::kDepart);
  }
  void Do(const Return& /*back*/) {
    CHECK(away);
    Begin(Work::kReturn);
  }
  void Do(const GoOn& /*go_on*/) {
    CHECK(away);
    Begin(Work::kReach);
  }
  void Do(const TraceToEntry& /*trace*/) { Begin(Work::kRun); }
  void Do(const TraceToExec& /*trace*/) {
    CHECK_FALSE(away);
    Begin(Work::kExpect);
  }
  void Do(const EndTrace& /*end*/) { CHECK(work_ == Work::kRun); }
  void Do(const TraceCall& /*trace*/) {
    CHECK_FALSE(away);
    Begin(Work::kRun);
  }
  void Do(const WatchChildren& /*watch*/) { CHECK_FALSE(away); }
  void Do(const LetRun& /*let_run*/) { CHECK_FALSE(away); }
  void Do(const LetBegin& /*let_begin*/) { CHECK_FALSE(away); }
  void Do(const StartTimer& /*start*/) {
    REQUIRE(work_ == Work::kNone);
    timer_ = true;
  }
  void Do(const StopTimer& /*stop*/) { timer_ = false; }
  void Do(const Answer& /*answer*/) { answered = asked; }
  void Do(const WarnStartsAtHome& /*tell*/) {}
  void Do(const WarnCannotReturn& /*tell*/) {}

  std::mt19937 random_;
  Work work_ = Work::kNone;
  bool timer_ = false;
  std::string needed_;  // of home, and not met yet
};

TEST_CASE("in random histories actions are serial and no request is lost") {
  const auto seed = GENERATE(range(1U, 200U));
  INFO("seed " << seed);
  World world(seed);
  for (int i = 0; i < 300; ++i) {
    world.Step();
  }
  CHECK(world.Settle());
  const auto end = world.machine.On(Ended{});
  CHECK(world.machine.IsOver());
  CHECK(Find<Answer>(end) != nullptr);
  CHECK(world.machine.On(TimeUp{}).empty());
}

}  // namespace
}  // namespace ssi::placement
