// One move of the process, from its preparation to what is left of it.
#include <utility>

#include <spdlog/spdlog.h>

#include "base/fault.h"
#include "deputy/deputy.h"
#include "migration/move_wire.h"
#include "proto/message.h"
#include "proto/session_frames.h"

namespace ssi {

namespace session = proto::session;

using migration::Direction;

// ---- home -------------------------------------------------------------------

// One that was born there has no connection for its memory yet; another one may
// have lost it.
void Deputy::ReturnWithBulk() {
  if (!process_.session) {
    Feed(placement::Stayed{"the connection is lost"});
    return;
  }
  process_.session->RenewBulk();
  process_.session->WhenRenewed([this] {
    if (placement_.state() != State::kReturning || move_) {
      return;
    }
    if (process_.session && process_.session->Whole()) {
      LeaveNode();
    } else {
      Feed(placement::Stayed{"the connection for its memory is lost"});
    }
  });
}

void Deputy::LeaveNode() {
  later_.Call([this] {
    bool leaves = placement_.state() == State::kReturning ||
                  placement_.state() == State::kMovingOn;
    if (leaves && !move_) {
      BeginMove();
    }
  });
}

void Deputy::NeedSoon() {
  next_.is_needed = true;
  if (move_) {
    move_->Expedite();
  }
}

void Deputy::GiveUpMove(const std::string& reason) {
  if (move_ && !move_->Over()) {
    move_->GiveUp(reason);
  }
}

// ---- from one node away straight to another ---------------------------------

// Its node connects to the other one while it still runs.
void Deputy::PrepareOnward() {
  if (placement_.state() != State::kReaching || !process_.other_session) {
    return;
  }
  auto where = proto::EncodeMessage(process_.other_session->where());
  if (!where || !process_.Away() || !process_.session) {
    GiveUpOnward("it is away no more", placement::Obstacle::kProcess);
    return;
  }
  (void)fault::Hit("home.onward");
  process_.session->channel().Send(session::kOnward, 0, 0, *where);
}

Status Deputy::OnOnwardReady(std::span<const std::byte> payload) {
  wire::OnwardReady ready;
  SSI_TRY(proto::DecodeMessage(payload, ready));
  if (placement_.state() != State::kReaching) {
    return {};
  }
  if (!ready.error().empty() || !process_.other_session ||
      !process_.other_session->Open()) {
    GiveUpOnward(ready.error().empty()
                     ? fmt::format("the connection to {} is lost", next_.node)
                     : ready.error().substr(0, migration::kMostText),
                 placement::Obstacle::kNode);
    return {};
  }
  next_.size = usage_.memory();
  Feed(placement::Reached{});
  WithMemoryHome([this] { LeaveNode(); });
  return {};
}

void Deputy::GiveUpOnward(const std::string& reason,
                          placement::Obstacle obstacle) {
  Note(fmt::format("not moved to {}: {}", next_.node, reason));
  DropOtherSession();
  Feed(placement::Stayed{reason, obstacle});
}

// GO is about to be said: from now on the process is at the other session's
// node, or lost. The one that it leaves said last what it used there.
void Deputy::SwitchSessions() {
  SettleUsage();
  std::swap(process_.session, process_.other_session);
  process_.open_files->OnArrived();
  usage_.Arrive();
  Feed(placement::Switched{});
}

// ---- the move itself --------------------------------------------------------

void Deputy::BeginMove() {
  HomeMove::Hooks hooks;
  hooks.away = [this] {
    BecomeAway();
  };
  hooks.home = [this] {
    usage_.EndAtHome();
  };
  hooks.switched = [this] {
    SwitchSessions();
  };
  hooks.resumed = [this] {
    LetRun();
  };
  hooks.finished = [this](const migration::Finished& finished) {
    OnMoveFinished(finished);
  };
  move_ =
      std::make_unique<HomeMove>(places_, process_, next_, std::move(hooks));
  next_.directories.reset();
  move_->Begin();
  hooks_.changed();
}

// The stand-in is empty and serves.
void Deputy::BecomeAway() {
  for (const auto& thread : process_.stand_in->threads()) {
    AddThread(*thread);
  }
  process_.open_files->OnArrived();
  usage_.Begin();
  MonitorFiles();
  if (const auto& why = process_.open_files->why_no_dfsa(); !why.empty()) {
    Note(fmt::format("uses shared folders through home: {}", why));
  }
}

void Deputy::OnMoveFinished(const migration::Finished& finished) {
  const auto& [outcome, reason, by] = finished;
  const Direction direction = move_->plan().direction;
  const bool refused =
      by == migration::Role::kTarget && direction != Direction::kReturn;
  (void)fault::Hit("home.finished");
  move_.reset();
  const auto& hops = process_.history.moves();
  if (!hops.empty()) {
    spdlog::info("process {} ({}): {}", Raw(process_.pid), process_.command,
                 process_.history.lines().back().text);
    hooks_.moved(hops.back());
  }
  hooks_.changed();
  switch (outcome) {
    case migration::Outcome::kMoved:
      AfterMove(direction);
      sent_ = hops.empty() ? 0 : hops.back().bytes;
      Feed(placement::Moved{});
      return;
    case migration::Outcome::kStayed:
      AfterFailedMove(direction);
      Feed(placement::Stayed{reason, refused ? placement::Obstacle::kNode
                                             : placement::Obstacle::kProcess});
      return;
    case migration::Outcome::kLost:
      Feed(placement::Lost{reason});
      hooks_.lost(fmt::format("{}; process {} ({}) is lost", reason,
                              Raw(process_.pid), process_.command));
      return;
    case migration::Outcome::kEnded:
      return;  // OnEnded has said so, or will
  }
}

void Deputy::AfterMove(Direction direction) {
  if (direction == Direction::kReturn) {
    process_.session.reset();
    ReportDeferred(process_.open_files->OnBack());
  }
  if (direction != Direction::kOnward) {
    return;
  }
  process_.session->RenewBulk();
  if (process_.other_session && process_.other_session->Open()) {
    // It is dropped when it says that it has ended.
    process_.other_session->channel().Send(session::kEnd, 0, 0,
                                           std::span<const std::byte>());
  } else {
    DropOtherSession();
  }
}

void Deputy::AfterFailedMove(Direction direction) {
  switch (direction) {
    case Direction::kDeparture:
      if (process_.found.stopped) {
        LetRun();  // refused before anything of it was touched
      } else {
        WatchWaits();  // it could not be frozen
      }
      // The other end gives its session up: the next move needs a fresh one.
      DropIdleSession();
      process_.files.Clear();
      return;
    case Direction::kOnward:
      DropOtherSession();
      break;
    case Direction::kReturn:
      break;
  }
  process_.threads.Release();
}

void Deputy::LetRun() {
  if (process_.stand_in) {
    auto status = process_.stand_in->Detach(process_.found);
    if (!status && status.error().code != ErrorCode::kGone) {
      spdlog::error("process {}: {}", Raw(process_.pid),
                    status.error().message);
    }
    process_.stand_in.reset();
  }
  if (auto stopped = std::exchange(process_.found.stopped, std::nullopt)) {
    LetGo(*stopped, 0);
  }
  for (HostPid running : process_.found.running) {
    if (!process_.found.Holds(running)) {
      (void)Tracee(running).Interrupt();  // it is let go when it stops
    }
  }
  WatchWaits();
  hooks_.changed();
}

}  // namespace ssi
