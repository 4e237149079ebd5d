// placement::Machine: the transitions for returns home, syscalls and execs at
// home, onward migration, and exit.
#include <sys/syscall.h>

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "deputy/placement_machine.h"

namespace ssi::placement {

namespace {

using namespace std::chrono_literals;

// Backoff between attempts to go back after a visit.
constexpr Nanos kMinBlockedRest = 50ms;
constexpr Nanos kMaxBlockedRest = 1min;
constexpr Nanos kLongestBriefRest = 2s;
// Backoff between attempts to bring a waiting process home. Each attempt may
// cause a long downtime.
constexpr Nanos kMinRetryDelay = 200ms;
constexpr Nanos kMaxRetryDelay = 1min;
// The user is warned after this many failed attempts.
constexpr int kFailuresBeforeWarning = 5;

bool Executes(const Need& need) {
  return need.call == SYS_execve || need.call == SYS_execveat;
}

// A child that had to be created at home cannot run on the node.
bool Forks(const Need& need) {
  return need.call == SYS_clone || need.call == SYS_clone3 ||
         need.call == SYS_fork || need.call == SYS_vfork;
}

}  // namespace

// ---- forced returns ---------------------------------------------------------

void Machine::OnNeeded(const Needed& needed, Actions& /*out*/) {
  need_ = needed.need;
  failures_ = 0;
  away_ = needed.away;
}

void Machine::NeededAway(const Needed& needed, Actions& out) {
  OnNeeded(needed, out);
  MeetNeed(out);
}

void Machine::MeetNeed(Actions& out) {
  if (!need_) {
    return;
  }
  if (!need_->call && !need_->returns) {
    place_ = home_;
  }
  out.push_back(StopTimer{});
  state_ = State::kReturning;
  to_ = home_;
  for_need_ = true;
  out.push_back(Return{need_->reason, need_});
}

void Machine::OnCanLeave(const CanLeave& /*can_leave*/, Actions& out) {
  MeetNeed(out);
}

void Machine::TryAgain(const TimeUp& /*time_up*/, Actions& out) {
  MeetNeed(out);
}

// ---- exec -------------------------------------------------------------------

void Machine::OnExecuting(const Executing& /*executing*/, Actions& out) {
  state_ = State::kExecuting;
  out.push_back(StopTimer{});
}

void Machine::ApplyNextPlacement() {
  place_ = next_.value_or(place_);
  next_.reset();
}

// The exec leaves the process at home. It has killed the other threads, so
// their Need is void.
void Machine::OnExecuted(const Executed& executed, Actions& out) {
  at_ = home_;
  ApplyNextPlacement();
  need_.reset();
  if (place_ == home_) {
    state_ = State::kHome;
    out.push_back(LetBegin{});
    return;
  }
  visit_ = {"programs start at home",
            backoff_.Next(Visit::kCall, {executed.away})};
  state_ = State::kVisiting;
  out.push_back(WatchChildren{});
  out.push_back(TraceToEntry{});
}

void Machine::OnNotExecuted(const NotExecuted& /*not_executed*/, Actions& out) {
  state_ = State::kAway;
  MeetNeed(out);
}

// ---- coming home ------------------------------------------------------------

void Machine::Returned(const Moved& moved, Actions& out) {
  at_ = home_;
  again_ = Nanos(0);
  auto need = std::exchange(need_, std::nullopt);
  if (for_need_ && need && Executes(*need)) {
    ApplyNextPlacement();
  }
  const Stay stay{away_, moved.work - std::exchange(work_, moved.work),
                  moved.downtime};
  if (for_need_ && need && (need->call || need->returns) && place_ != home_) {
    BeginVisit(*std::move(need), stay, out);
  } else {
    BeHome(out);
  }
  out.push_back(Answer{Answer::Outcome::kMoved});
}

// ---- visits -----------------------------------------------------------------

void Machine::BeginVisit(Need need, const Stay& stay, Actions& out) {
  visit_ = {need.reason, backoff_.Next(need.visit(), stay)};
  if (!Forks(need)) {
    out.push_back(WatchChildren{});
  }
  if (need.call) {
    state_ = State::kVisiting;
    out.push_back(TraceCall{std::move(need)});
  } else {
    out.push_back(LetRun{});
    Rest(out);
  }
}

void Machine::OnAssigned(const Assigned& assigned, Actions& out) {
  place_ = assigned.node;
  next_ = assigned.is_child ? std::optional(home_) : std::nullopt;
  visit_ = {assigned.is_child ? "it was forked there" : "it was called home"};
  Rest(out);
}

void Machine::Rest(Actions& out) {
  state_ = State::kResting;
  out.push_back(StartTimer{visit_.rest});
}

// Most obstacles pass: a robust lock is released, a stopped process continues.
void Machine::RestAfterRefusal(const Stayed& stayed, Actions& out) {
  visit_.rest = std::clamp(2 * visit_.rest, kMinBlockedRest, kMaxBlockedRest);
  visit_.obstacle = stayed.reason;
  Rest(out);
}

void Machine::CallOver(const RunOver& /*over*/, Actions& out) {
  if (place_ == home_) {
    BeHome(out);
  } else if (visit_.rest > Nanos(0)) {
    out.push_back(LetRun{});
    Rest(out);
  } else {
    Leave(place_, Cause::kBack, "back after a call at home", out);
  }
}

void Machine::Rested(const TimeUp& /*time_up*/, Actions& out) {
  Leave(place_, Cause::kBack, "back after a visit home", out);
}

bool Machine::IsBlocked() const {
  return visit_.obstacle &&
         (state_ == State::kResting ||
          (state_ == State::kDeparting && cause_ == Cause::kBack));
}

bool Machine::IsKeptHome() const {
  return IsBlocked() ||
         (state_ == State::kResting && visit_.rest > kLongestBriefRest);
}

std::string Machine::DescribeVisit() const {
  if ((state_ != State::kVisiting && state_ != State::kResting) ||
      place_ == home_) {
    return "";
  }
  const std::string text = fmt::format("on a visit home ({}); ", visit_.reason);
  if (visit_.obstacle) {
    return text +
           fmt::format("cannot go back to {}: {}; tries again within {:.2f} s",
                       place_, *visit_.obstacle, InSeconds(visit_.rest));
  }
  return text + (state_ == State::kVisiting
                     ? fmt::format("goes back to {} after the call", place_)
                     : fmt::format("goes back to {} within {:.2f} s", place_,
                                   InSeconds(visit_.rest)));
}

// ---- onward migration -------------------------------------------------------

void Machine::OnReached(const Reached& /*reached*/, Actions& /*out*/) {
  state_ = State::kMovingOn;
}

void Machine::OnSwitched(const Switched& /*switched*/, Actions& /*out*/) {
  at_ = place_ = to_;
  next_.reset();
  need_.reset();  // the process raises it again from the new node
}

void Machine::MovedOn(const Moved& /*moved*/, Actions& out) {
  state_ = State::kAway;
  out.push_back(Answer{Answer::Outcome::kMoved});
  MeetNeed(out);
}

// ---- failure to leave a remote node -----------------------------------------

void Machine::StayedAway(const Stayed& stayed, Actions& out) {
  state_ = State::kAway;
  if (need_) {
    if (++failures_ == kFailuresBeforeWarning) {
      out.push_back(WarnCannotReturn{need_->reason, stayed.reason});
    }
    again_ = std::clamp(2 * again_, kMinRetryDelay, kMaxRetryDelay);
    out.push_back(StartTimer{again_});
  }
  out.push_back(
      Answer{Answer::Outcome::kStayed, stayed.reason, stayed.obstacle});
}

void Machine::OnNotNow(const NotNow& not_now, Actions& out) {
  state_ = State::kAway;
  out.push_back(Answer{Answer::Outcome::kStayed, not_now.reason});
}

// ---- exit -------------------------------------------------------------------

void Machine::OnRemoteExited(const RemoteExited& /*ends*/, Actions& out) {
  state_ = State::kEnding;
  out.push_back(StopTimer{});
}

void Machine::MovedWhileExiting(const Moved& /*moved*/, Actions& out) {
  out.push_back(Answer{Answer::Outcome::kMoved});
}

void Machine::OnLost(const Lost& lost, Actions& out) {
  if (state_ == State::kEnded) {
    return;
  }
  state_ = State::kLost;
  out.push_back(StopTimer{});
  out.push_back(Answer{Answer::Outcome::kLost, lost.reason});
}

void Machine::OnEnded(const Ended& /*ended*/, Actions& out) {
  state_ = State::kEnded;
  out.push_back(StopTimer{});
  out.push_back(Answer{Answer::Outcome::kEnded, "the process ended"});
}

}  // namespace ssi::placement
