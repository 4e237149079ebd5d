#include "deputy/placement_machine.h"

#include <array>

#include <fmt/format.h>

namespace ssi::placement {

namespace {

template <auto kHandler>
struct Handler;
template <typename T, void (Machine::*kHandler)(const T&, Actions&)>
struct Handler<kHandler> {
  static constexpr EventKey kKey = {kPosition<T, Event>, 0};
  static void Run(Machine& machine, const Event& event, Actions& out) {
    (machine.*kHandler)(std::get<T>(event), out);
  }
};

template <auto kState, auto kHandler>
constexpr Machine::Rule In() {
  using H = Handler<kHandler>;
  return {kState, H::kKey, &H::Run};
}

}  // namespace

// Ordered by phase: start, departure, remote, migration, temporary return,
// exit.
std::span<const Machine::Rule> Machine::Rules() {
  using S = State;
  using M = Machine;
  static constexpr std::array kRules = {
      In<S::kHome, &M::AskedAtHome>(),
      In<S::kHome, &M::OnBegun>(),
      In<S::kHome, &M::OnBorn>(),
      In<S::kHome, &M::OnAssigned>(),
      In<S::kHome, &M::ChosenAtHome>(),
      In<S::kExpecting, &M::AskedWhileExpecting>(),
      In<S::kExpecting, &M::ChosenWhileExpecting>(),
      In<S::kExpecting, &M::OnTraced>(),
      In<S::kExpecting, &M::NotTraced>(),
      In<S::kExpecting, &M::AtEntry>(),
      In<S::kExpecting, &M::OnLetGo>(),
      In<S::kBeginning, &M::AskedWhileTraced>(),
      In<S::kBeginning, &M::ChosenWhileTraced>(),
      In<S::kBeginning, &M::AtEntry>(),
      In<S::kBeginning, &M::OnLetGo>(),

      In<S::kDeparting, &M::AskedWhileBusy>(),
      In<S::kDeparting, &M::ChosenWhileBusy>(),
      In<S::kDeparting, &M::Departed>(),
      In<S::kDeparting, &M::StayedHome>(),
      In<S::kDeparting, &M::OnNeeded>(),
      In<S::kDeparting, &M::OnRemoteExited>(),

      In<S::kAway, &M::AskedAway>(),
      In<S::kAway, &M::ChosenAway>(),
      In<S::kAway, &M::NeededAway>(),
      In<S::kAway, &M::OnCanLeave>(),
      In<S::kAway, &M::TryAgain>(),
      In<S::kAway, &M::OnExecuting>(),
      In<S::kAway, &M::OnRemoteExited>(),

      In<S::kExecuting, &M::AskedWhileBusy>(),
      In<S::kExecuting, &M::ChosenWhileBusy>(),
      In<S::kExecuting, &M::OnExecuted>(),
      In<S::kExecuting, &M::OnNotExecuted>(),
      In<S::kExecuting, &M::OnNeeded>(),
      In<S::kExecuting, &M::OnRemoteExited>(),

      In<S::kReturning, &M::AskedWhileBusy>(),
      In<S::kReturning, &M::ChosenWhileBusy>(),
      In<S::kReturning, &M::Returned>(),
      In<S::kReturning, &M::StayedAway>(),
      In<S::kReturning, &M::OnNotNow>(),
      In<S::kReturning, &M::OnNeeded>(),
      In<S::kReturning, &M::OnRemoteExited>(),
      In<S::kReaching, &M::AskedWhileBusy>(),
      In<S::kReaching, &M::ChosenWhileBusy>(),
      In<S::kReaching, &M::OnReached>(),
      In<S::kReaching, &M::StayedAway>(),
      In<S::kReaching, &M::OnNotNow>(),
      In<S::kReaching, &M::OnNeeded>(),
      In<S::kReaching, &M::OnRemoteExited>(),

      In<S::kMovingOn, &M::AskedWhileBusy>(),
      In<S::kMovingOn, &M::ChosenWhileBusy>(),
      In<S::kMovingOn, &M::OnSwitched>(),
      In<S::kMovingOn, &M::MovedOn>(),
      In<S::kMovingOn, &M::StayedAway>(),
      In<S::kMovingOn, &M::OnNeeded>(),
      In<S::kMovingOn, &M::OnRemoteExited>(),

      In<S::kVisiting, &M::AskedWhileTraced>(),
      In<S::kVisiting, &M::ChosenWhileTraced>(),
      In<S::kVisiting, &M::CallOver>(),
      In<S::kVisiting, &M::OnLetGo>(),
      In<S::kResting, &M::AskedAtRest>(),
      In<S::kResting, &M::ChosenAtRest>(),
      In<S::kResting, &M::Rested>(),

      // Other requests are answered by OnEnded().
      In<S::kEnding, &M::MovedWhileExiting>(),
      In<S::kEnded, &M::AskedTooLate>(),
      In<S::kEnded, &M::ChosenWhileBusy>(),
  };
  static_assert(AreUnique(kRules));
  return kRules;
}

Actions Machine::On(const Event& event) {
  Actions out;
  // These two events are valid in every state.
  if (const auto* ended = std::get_if<Ended>(&event)) {
    OnEnded(*ended, out);
    return out;
  }
  if (const auto* lost = std::get_if<Lost>(&event)) {
    OnLost(*lost, out);
    return out;
  }
  // An event without a rule is stale and ignored.
  if (const auto* rule = FindRule(Rules(), state_, {event.index(), 0})) {
    rule->run(*this, event, out);
  }
  return out;
}

bool Machine::IsUnderWay() const {
  switch (state_) {
    case State::kBeginning:
    case State::kDeparting:
    case State::kExecuting:
    case State::kReturning:
    case State::kReaching:
    case State::kMovingOn:
    case State::kVisiting:
      return true;
    default:
      return false;
  }
}

bool Machine::IsHomeTemporarily() const {
  return state_ == State::kExpecting || state_ == State::kBeginning ||
         state_ == State::kVisiting || state_ == State::kResting;
}

bool Machine::IsOver() const {
  return state_ == State::kEnding || state_ == State::kLost ||
         state_ == State::kEnded;
}

// ---- migration requests -----------------------------------------------------

void Machine::AskedAtHome(const Asked& asked, Actions& out) {
  if (asked.node == home_) {
    out.push_back(Answer{Answer::Outcome::kStayed,
                         fmt::format("it is on {} already", home_)});
    return;
  }
  Leave(asked.node, Cause::kAsked, asked.reason, out);
}

void Machine::AskedAtRest(const Asked& asked, Actions& out) {
  out.push_back(StopTimer{});
  if (asked.node == home_) {
    state_ = State::kHome;
    place_ = home_;
    out.push_back(Answer{Answer::Outcome::kMoved});
    return;
  }
  Leave(asked.node, Cause::kAsked, asked.reason, out);
}

void Machine::AskedWhileTraced(const Asked& asked, Actions& out) {
  if (asked.node == home_) {
    place_ = home_;
    out.push_back(Answer{Answer::Outcome::kMoved});
    return;
  }
  AskedWhileBusy(asked, out);
}

void Machine::AskedAway(const Asked& asked, Actions& out) {
  if (asked.node == at_) {
    // A pending Need remains pending.
    out.push_back(Answer{Answer::Outcome::kStayed,
                         fmt::format("it is on {} already", at_)});
    return;
  }
  out.push_back(StopTimer{});
  to_ = asked.node;
  if (to_ == home_) {
    state_ = State::kReturning;
    for_need_ = false;
    out.push_back(Return{asked.reason, std::nullopt});
  } else {
    state_ = State::kReaching;
    out.push_back(GoOn{to_, asked.reason});
  }
}

void Machine::AskedWhileBusy(const Asked& /*asked*/, Actions& out) {
  out.push_back(
      Answer{Answer::Outcome::kStayed, "a migration is already under way"});
}

void Machine::AskedTooLate(const Asked& /*asked*/, Actions& out) {
  out.push_back(Answer{Answer::Outcome::kEnded, "the process ended"});
}

// ---- leaving home -----------------------------------------------------------

void Machine::Leave(const std::string& node, Cause cause, std::string reason,
                    Actions& out) {
  state_ = State::kDeparting;
  to_ = node;
  cause_ = cause;
  out.push_back(Depart{to_, std::move(reason), cause == Cause::kBack});
}

void Machine::OnBegun(const Begun& begun, Actions& out) {
  state_ = State::kBeginning;
  place_ = begun.node;
  begun_for_ = begun.reason;
  out.push_back(TraceToEntry{});
}

void Machine::OnBorn(const Born& born, Actions& /*out*/) {
  state_ = State::kAway;
  at_ = place_ = born.node;
  next_ = home_;
}

void Machine::AtEntry(const RunOver& /*over*/, Actions& out) {
  if (place_ == home_) {
    BeHome(out);
  } else if (!begun_for_.empty()) {
    Leave(place_, Cause::kAsked, std::exchange(begun_for_, ""), out);
  } else {
    Leave(place_, Cause::kAtStart, "initial placement", out);
  }
}

void Machine::BeHome(Actions& out) {
  state_ = State::kHome;
  place_ = home_;
  next_.reset();
  out.push_back(LetRun{});
}

void Machine::OnLetGo(const LetGo& /*let_go*/, Actions& out) {
  if (!std::exchange(begun_for_, "").empty()) {
    out.push_back(Answer{Answer::Outcome::kStayed, "it is privileged"});
  }
  state_ = State::kHome;
  place_ = home_;
}

void Machine::Departed(const Moved& /*moved*/, Actions& out) {
  state_ = State::kAway;
  at_ = place_ = to_;
  if (cause_ != Cause::kBack) {
    next_.reset();
  }
  out.push_back(Answer{Answer::Outcome::kMoved});
  MeetNeed(out);
}

void Machine::StayedHome(const Stayed& stayed, Actions& out) {
  if (cause_ == Cause::kBack && stayed.obstacle != Obstacle::kNode) {
    RestAfterRefusal(stayed, out);
  } else {
    state_ = State::kHome;
    place_ = home_;
  }
  if (cause_ == Cause::kAtStart) {
    out.push_back(WarnStartsAtHome{stayed.reason});
  }
  out.push_back(
      Answer{Answer::Outcome::kStayed, stayed.reason, stayed.obstacle});
}

// ---- placement of the next program ------------------------------------------

void Machine::ChosenAtHome(const Chosen& chosen, Actions& out) {
  if (chosen.node.empty() || chosen.node == home_) {
    out.push_back(Answer{Answer::Outcome::kMoved});
    return;
  }
  state_ = State::kExpecting;
  place_ = chosen.node;
  out.push_back(TraceToExec{});
}

void Machine::ChosenAtRest(const Chosen& chosen, Actions& out) {
  if (chosen.node.empty()) {
    out.push_back(Answer{Answer::Outcome::kMoved});
    return;
  }
  out.push_back(StopTimer{});
  state_ = State::kHome;
  place_ = home_;
  ChosenAtHome(chosen, out);
}

void Machine::ChosenWhileExpecting(const Chosen& chosen, Actions& out) {
  place_ = chosen.node.empty() ? home_ : chosen.node;
  if (place_ == home_) {
    out.push_back(EndTrace{});
  }
  out.push_back(Answer{Answer::Outcome::kMoved});
}

void Machine::AskedWhileExpecting(const Asked& asked, Actions& out) {
  if (asked.node == home_) {
    ChosenWhileExpecting(Chosen{home_}, out);
  } else {
    AskedWhileBusy(asked, out);
  }
}

void Machine::ChosenWhileTraced(const Chosen& chosen, Actions& out) {
  if (!chosen.node.empty()) {
    place_ = chosen.node;
  }
  out.push_back(Answer{Answer::Outcome::kMoved});
}

// The exec happens at home, and the new program departs from there.
void Machine::ChosenAway(const Chosen& chosen, Actions& out) {
  next_.reset();
  if (!chosen.node.empty()) {
    next_ = chosen.node;
  }
  out.push_back(Answer{Answer::Outcome::kMoved});
}

void Machine::ChosenWhileBusy(const Chosen& /*chosen*/, Actions& out) {
  AskedWhileBusy({}, out);
}

void Machine::OnTraced(const Traced& /*traced*/, Actions& out) {
  out.push_back(Answer{Answer::Outcome::kMoved});
}

void Machine::NotTraced(const Stayed& stayed, Actions& out) {
  state_ = State::kHome;
  place_ = home_;
  out.push_back(
      Answer{Answer::Outcome::kStayed, stayed.reason, stayed.obstacle});
}

const char* NameOf(Machine::State state) {
  using S = Machine::State;
  switch (state) {
    case S::kHome:
      return "home";
    case S::kExpecting:
      return "expecting";
    case S::kBeginning:
      return "beginning";
    case S::kDeparting:
      return "departing";
    case S::kAway:
      return "away";
    case S::kExecuting:
      return "executing";
    case S::kReturning:
      return "returning";
    case S::kReaching:
      return "reaching";
    case S::kMovingOn:
      return "moving on";
    case S::kVisiting:
      return "visiting";
    case S::kResting:
      return "resting";
    case S::kEnding:
      return "ending";
    case S::kLost:
      return "lost";
    case S::kEnded:
      return "ended";
  }
  return "?";
}

}  // namespace ssi::placement
