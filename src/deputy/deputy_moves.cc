// Deputy: prepares, starts and cleans up after a migration.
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

// ---- return home ------------------------------------------------------------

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
    if (process_.session->Whole()) {
      LeaveNode();
    } else {
      process_.session->ReleaseBulk();
      Feed(placement::Stayed{"the connection for memory transfer is lost"});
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

void Deputy::MarkUrgent() {
  next_.is_needed = true;
  if (move_) {
    move_->Expedite();
  }
}

void Deputy::AbortMove(const std::string& reason) {
  process_.fiber.Finish();
  if (move_ && !move_->Over()) {
    move_->GiveUp(reason);
  }
}

// ---- onward migration between remote nodes ----------------------------------

// Asks the source to connect to the target while the process still runs.
void Deputy::PrepareOnward() {
  if (placement_.state() != State::kReaching || !process_.other_session) {
    return;
  }
  auto where = proto::EncodeMessage(process_.other_session->where());
  if (!where || !process_.Away() || !process_.session) {
    AbortOnward("it is no longer on a remote node",
                placement::Obstacle::kProcess);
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
    AbortOnward(ready.error().empty()
                    ? fmt::format("the connection to {} is lost", next_.node)
                    : ready.error().substr(0, migration::kMaxPeerText),
                placement::Obstacle::kNode);
    return {};
  }
  next_.size = usage_.memory();
  Feed(placement::Reached{});
  WithMemoryHome([this] { LeaveNode(); });
  return {};
}

void Deputy::AbortOnward(const std::string& reason,
                         placement::Obstacle obstacle) {
  Note(fmt::format("not moved to {}: {}", next_.node, reason));
  DropOtherSession();
  Feed(placement::Stayed{reason, obstacle});
}

// Called just before GO: from now on the process is on the target or lost. The
// source has already sent its final usage report.
void Deputy::SwitchSessions() {
  SettleUsage();
  std::swap(process_.session, process_.other_session);
  usage_.Arrive();
  Feed(placement::Switched{});
}

// ---- the migration itself ---------------------------------------------------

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
      std::make_unique<HomeMove>(context_, process_, next_, std::move(hooks));
  next_.directories.reset();
  move_->Begin();
  hooks_.changed();
}

// The stand-in has been emptied and its agents are running.
void Deputy::BecomeAway() {
  SendChildren();  // it kept running during the start of the migration
  visit_children_.End();
  for (const auto& thread : process_.stand_in->threads()) {
    AddThread(*thread);
  }
  usage_.Begin();
  MonitorFiles();
  if (const auto& why = process_.open_files->why_no_dfsa(); !why.empty()) {
    Note(fmt::format("accesses shared directories through the home node: {}",
                     why));
  }
}

void Deputy::OnMoveFinished(const migration::Finished& finished) {
  const auto& [outcome, reason, by] = finished;
  const Direction direction = move_->plan().direction;
  const bool refused =
      by == migration::Role::kTarget && direction != Direction::kReturn;
  const char* hint =
      refused && context_.changes->LacksInotify() &&
              std::ranges::contains(process_.files.All(),
                                    FileCheck::kImpossible, &MappedFile::check)
          ? "; too few inotify instances are left to watch it "
            "(fs.inotify.max_user_instances)"
          : "";
  (void)fault::Hit("home.finished");
  move_.reset();
  // After a return, the node uses the connection until the link is closed.
  if (process_.session && (direction != Direction::kReturn ||
                           outcome != migration::Outcome::kMoved)) {
    process_.session->ReleaseBulk();
  }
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
      Feed(MeasureMove());
      return;
    case migration::Outcome::kStayed:
      AfterFailedMove(direction);
      Feed(placement::Stayed{reason + hint,
                             refused ? placement::Obstacle::kNode
                                     : placement::Obstacle::kProcess});
      return;
    case migration::Outcome::kLost:
      Feed(placement::Lost{reason});
      hooks_.lost(fmt::format("{}; process {} ({}) is lost", reason,
                              Raw(process_.pid), process_.command));
      return;
    case migration::Outcome::kEnded:
      return;  // OnEnded() reports this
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
  if (process_.other_session && process_.other_session->Open()) {
    // The link is dropped when kEnded arrives.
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
        LetRun();  // refused before the process was modified
      } else {
        WatchWaits();  // the freeze failed
      }
      // The peer abandons the link, so the next migration needs a new one.
      DropIdleSession();
      process_.files.Clear();
      process_.open_files->reads().Clear();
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
      (void)Tracee(running).Interrupt();  // detached when it stops
    }
  }
  WatchWaits();
  hooks_.changed();
}

}  // namespace ssi
