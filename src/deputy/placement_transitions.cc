// placement::Machine: the transitions for returns home, syscalls and execs at
// home, onward migration, and exit.
#include <sys/syscall.h>

#include <algorithm>
#include <utility>

#include "deputy/placement_machine.h"

namespace ssi::placement {

namespace {

using namespace std::chrono_literals;

// A process that returns home within this time remains there for a while. Each
// doubling of that delay halves the cost of bouncing.
constexpr Nanos kBounce = 100ms;
constexpr Nanos kFirstRest = 50ms;
constexpr Nanos kLongestRest = 2s;
// The cause of a recall tends to last, such as a writer of a mapped file. The
// time at home doubles until the process has been left alone for this long.
constexpr Nanos kLongestRecallRest = 5min;
// Backoff between attempts to bring a waiting process home. Each attempt may
// cause a long downtime.
constexpr Nanos kMinRetryDelay = 200ms;
constexpr Nanos kMaxRetryDelay = 1min;
// The user is warned after this many failed attempts.
constexpr int kFailuresBeforeWarning = 5;

bool Executes(const Need& need) {
  return need.call == SYS_execve || need.call == SYS_execveat;
}

}  // namespace

// ---- forced returns ---------------------------------------------------------

void Machine::OnNeeded(const Needed& needed, Actions& /*out*/) {
  need_ = needed.need;
  failures_ = 0;
  UpdateBackoff(needed.away);
  if (needed.away > kLongestRecallRest) {
    recall_rest_ = Nanos(0);
  }
}

void Machine::UpdateBackoff(Nanos away) {
  rest_ = away > kBounce ? Nanos(0)
                         : std::clamp(rest_ * 2, kFirstRest, kLongestRest);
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
  UpdateBackoff(executed.away);
  state_ = State::kVisiting;
  out.push_back(TraceToEntry{});
}

void Machine::OnNotExecuted(const NotExecuted& /*not_executed*/, Actions& out) {
  state_ = State::kAway;
  MeetNeed(out);
}

// ---- coming home ------------------------------------------------------------

void Machine::Returned(const Moved& /*moved*/, Actions& out) {
  at_ = home_;
  again_ = Nanos(0);
  auto need = std::exchange(need_, std::nullopt);
  if (for_need_ && need && Executes(*need)) {
    ApplyNextPlacement();
  }
  if (for_need_ && need && need->call && place_ != home_) {
    state_ = State::kVisiting;
    out.push_back(TraceCall{*std::move(need)});
  } else if (for_need_ && need && need->returns && place_ != home_) {
    state_ = State::kResting;
    recall_rest_ = std::clamp(2 * recall_rest_, kFirstRest, kLongestRecallRest);
    out.push_back(LetRun{});
    out.push_back(StartTimer{recall_rest_});
  } else {
    BeHome(out);
  }
  out.push_back(Answer{Answer::Outcome::kMoved});
}

void Machine::CallOver(const RunOver& /*over*/, Actions& out) {
  if (place_ == home_) {
    BeHome(out);
  } else if (rest_ > Nanos(0)) {
    state_ = State::kResting;
    out.push_back(LetRun{});
    out.push_back(StartTimer{rest_});
  } else {
    Leave(place_, Cause::kBack, "back after a call at home", out);
  }
}

void Machine::Rested(const TimeUp& /*time_up*/, Actions& out) {
  Leave(place_, Cause::kBack, "back after calls at home", out);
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
