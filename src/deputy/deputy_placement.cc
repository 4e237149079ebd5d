// Deputy: executes the actions of placement::Machine.
#include <utility>

#include <spdlog/spdlog.h>

#include "base/fd_reserve.h"
#include "deputy/deputy.h"
#include "process/cpu/cpu_features.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/threads.h"
#include "supervisor/call_table.h"
#include "supervisor/shared_memory.h"

namespace ssi {

namespace {

std::string CallName(int nr) {
  const auto* row = supervisor::FindCall(nr);
  return row == nullptr ? fmt::format("call {}", nr) : std::string(row->name);
}

migration::Outcome OutcomeOf(placement::Answer::Outcome outcome) {
  using O = placement::Answer::Outcome;
  switch (outcome) {
    case O::kMoved:
      return migration::Outcome::kMoved;
    case O::kStayed:
      return migration::Outcome::kStayed;
    case O::kLost:
      return migration::Outcome::kLost;
    case O::kEnded:
      break;
  }
  return migration::Outcome::kEnded;
}

wire::Refusal RefusalOf(const placement::Answer& answer) {
  if (answer.outcome != placement::Answer::Outcome::kStayed) {
    return wire::REFUSAL_NONE;
  }
  switch (answer.obstacle) {
    case placement::Obstacle::kProcess:
      return wire::REFUSAL_OF_PROCESS;
    case placement::Obstacle::kNode:
      return wire::REFUSAL_OF_NODE;
    case placement::Obstacle::kAnother:
      break;
  }
  return wire::REFUSAL_ANOTHER;
}

// Classifies a failure to reach a node or to open a link to it.
placement::Obstacle ObstacleOf(const Error& error) {
  return error.code == ErrorCode::kRetry ? placement::Obstacle::kAnother
                                         : placement::Obstacle::kNode;
}

std::optional<Nanos> StartTimeIfAlive(HostPid pid) {
  const auto stat = StatFields::Read(pid);
  return stat && !HasExited(LivingThread(pid)) ? stat->started() : std::nullopt;
}

}  // namespace

void Deputy::Feed(placement::Event event) {
  events_.push_back(std::move(event));
  if (std::exchange(draining_, true)) {
    return;
  }
  while (!events_.empty()) {
    const placement::Event next = std::move(events_.front());
    events_.pop_front();
    const State before = placement_.state();
    if (const auto* stayed = std::get_if<placement::Stayed>(&next);
        stayed != nullptr && before == State::kDeparting) {
      context_.limits.OnRefusal(stayed->reason);
    }
    const auto actions = placement_.On(next);
    if (placement_.state() != before) {
      spdlog::debug("process {}: {} -> {}", Raw(process_.pid), NameOf(before),
                    NameOf(placement_.state()));
    }
    for (const auto& action : actions) {
      std::visit([this](const auto& what) { Do(what); }, action);
    }
  }
  draining_ = false;
}

// ---- migrations -------------------------------------------------------------

void Deputy::Do(const placement::Depart& depart) {
  next_ = {};
  next_.direction = migration::Direction::kDeparture;
  next_.node = depart.node;
  next_.reason = depart.reason;
  if (!depart.ends_visit) {
    visit_children_.End();
  }
  if (auto why = WhyNotMovable()) {
    AbortDeparture(*why, placement::Obstacle::kProcess);
    return;
  }
  if (process_.unfit_nodes.contains(depart.node)) {
    AbortDeparture(std::string(kLacksInstruction), placement::Obstacle::kNode);
    return;
  }
  if (const Status room = CheckDescriptorHeadroom(); !room) {
    AbortDeparture(room.error().message, placement::Obstacle::kProcess);
    return;
  }
  SendChildren();
  // A return right after an onward migration leaves the link to its source. If
  // that node is the target now, its closing would be taken for the new link's.
  process_.other_session.reset();
  OpenSession(
      process_.session, RemoteLink::FirstImage::kOfHome, [this](Status status) {
        if (placement_.state() != State::kDeparting) {
          return;
        }
        if (status) {
          AskForDirectories(*process_.session, [this] { LeaveHome(); });
        } else {
          AbortDeparture(status.error().message, ObstacleOf(status.error()));
        }
      });
}

void Deputy::SendChildren() {
  for (const HostPid child : visit_children_.TakeNew(process_.pid)) {
    hooks_.forked_at_home(child, next_.node);
  }
}

void Deputy::Assign(placement::Assigned assigned) {
  if (placement_.state() == State::kHome) {
    visit_children_.Begin(assigned.is_child ? std::vector<pid_t>()
                                            : ChildrenOf(Raw(process_.pid)));
    Feed(std::move(assigned));
  }
}

placement::Moved Deputy::MeasureMove() const {
  const auto& hops = process_.history.moves();
  const CpuTime cpu = CpuAway();
  const auto accesses =
      static_cast<std::int64_t>(HomeCalls()[supervisor::kRemoteAccessNumber]);
  return {hops.empty() ? Nanos(0) : hops.back().frozen,
          cpu.user + cpu.system - accesses * kRemoteAccessCost};
}

void Deputy::LeaveHome() {
  if (placement_.state() != State::kDeparting || move_) {
    return;
  }
  if (process_.session && process_.session->Open()) {
    BeginMove();
  } else {
    AbortDeparture("the connection is lost", placement::Obstacle::kNode);
  }
}

void Deputy::AbortDeparture(const std::string& reason,
                            placement::Obstacle obstacle) {
  Note(fmt::format("not moved to {}: {}", next_.node, reason));
  if (process_.found.stopped) {
    LetRun();
  }
  Feed(placement::Stayed{reason, obstacle});
}

void Deputy::Do(const placement::Return& back) {
  if (process_.session && !process_.session->Connected()) {
    Feed(placement::NotNow{fmt::format(
        "the connection to {} is lost and being reestablished", Where())});
    return;
  }
  next_ = {};
  next_.direction = migration::Direction::kReturn;
  next_.node = Where();
  next_.reason = back.reason;
  next_.size = usage_.memory();
  // Pre-copy is of no use to a process that does not run.
  next_.is_needed = back.need.has_value() || process_.group_stop.stopped;
  if (back.need && back.need->call) {
    const std::string name = CallName(*back.need->call);
    next_.reason = fmt::format("for {}", name);
    spdlog::info("process {} ({}): returns home for {}: {}", Raw(process_.pid),
                 process_.command, name, back.reason);
  } else if (back.need) {
    Note(fmt::format("returns home: {}", back.reason));
    if (back.need->returns &&
        back.need->visit() == placement::Visit::kInstruction) {
      process_.history.CountComeHome(History::kInstruction, back.reason);
    }
  }
  WithMemoryHome([this] { ReturnWithBulk(); });
}

void Deputy::Do(const placement::GoOn& go_on) {
  if (process_.group_stop.stopped) {
    Feed(placement::NotNow{"it is stopped"});
    return;
  }
  if (!process_.session || !process_.session->Connected()) {
    Feed(placement::NotNow{fmt::format(
        "the connection to {} is lost and being reestablished", Where())});
    return;
  }
  next_ = {};
  next_.direction = migration::Direction::kOnward;
  next_.from = Where();
  next_.node = go_on.node;
  next_.reason = go_on.reason;
  OpenSession(process_.other_session, RemoteLink::FirstImage::kOfOther,
              [this](Status status) {
                if (placement_.state() != State::kReaching) {
                  return;
                }
                if (status) {
                  AskForDirectories(*process_.other_session,
                                    [this] { PrepareOnward(); });
                } else {
                  AbortOnward(status.error().message,
                              ObstacleOf(status.error()));
                }
              });
}

// ---- at home ----------------------------------------------------------------

void Deputy::Do(const placement::TraceToEntry& /*trace*/) {
  CreateTracedRun(process_.pid, TracedRun::Until::kEntry);
  run_->Begin();
}

// The process is running. Its other threads stay untraced, since the exec kills
// them.
void Deputy::Do(const placement::TraceToExec& /*trace*/) {
  const Tracee tracee(exec_thread_);
  auto status = tracee.Seize(kHomeOptions);
  if (status) {
    CreateTracedRun(exec_thread_, TracedRun::Until::kEntry);
    status = tracee.Interrupt();
  }
  if (status) {
    Feed(placement::Traced{});
  } else {
    run_.reset();
    Feed(placement::Stayed{status.error().message,
                           placement::Obstacle::kProcess});
  }
}

void Deputy::Do(const placement::EndTrace& /*end*/) {
  run_->GiveUp();
}

// The process is fully restored, in a ptrace stop, and about to make the
// syscall.
void Deputy::Do(const placement::TraceCall& trace) {
  const HostPid thread = trace.need.thread;
  process_.history.CountComeHome(*trace.need.call, trace.need.reason);
  bool held = process_.stand_in->LeaveTraced(thread, process_.found) ||
              process_.found.HoldFromStart(process_.pid, Tracee(thread),
                                           *trace.need.call,
                                           context_.clock.Monotonic());
  process_.stand_in.reset();
  WatchWaits();
  CreateTracedRun(thread, TracedRun::Until::kCallOver);
  if (!held) {
    run_->Begin();
  }
}

void Deputy::CreateTracedRun(HostPid thread, TracedRun::Until until) {
  run_ = std::make_unique<TracedRun>(
      Tracee(thread), process_.pid, until,
      [this](TracedRun::Result result) { OnTracedRunDone(result); });
}

void Deputy::OnTracedRunDone(TracedRun::Result result) {
  // Deferred, because the TracedRun is still on the call stack.
  later_.Call([this, result] {
    if (Ended()) {
      return;
    }
    HostPid stopped = run_->thread();
    run_.reset();
    if (result == TracedRun::Result::kLetGo) {
      Note("a privileged program runs at home, untraced");
      Feed(placement::LetGo{});
      return;
    }
    process_.found.stopped = stopped;
    Feed(placement::RunOver{});
  });
}

void Deputy::Do(const placement::WatchChildren& /*watch*/) {
  visit_children_.Begin(ChildrenOf(Raw(process_.pid)));
}

void Deputy::Do(const placement::LetRun& /*let_run*/) {
  LetRun();
}

void Deputy::Do(const placement::LetBegin& /*let_begin*/) {
  if (!LetGainPrivilege(Tracee(process_.pid))) {
    LetGo(process_.pid, 0);
  }
}

// A resting process is untraced, so it can exec, or exit and leave its pid to
// another, without notice.
void Deputy::Do(const placement::StartTimer& start) {
  placement_timer_.Start(start.time, [this, born = StartTimeIfAlive(pid())] {
    if (placement_.state() == State::kResting &&
        (!born || born != StartTimeIfAlive(pid()) ||
         (placement_.ExecutesAtHome() && !RunsParentsProgram(pid())))) {
      Feed(placement::Asked{context_.node, "its program has ended"});
    } else {
      Feed(placement::TimeUp{});
    }
  });
}

void Deputy::Do(const placement::StopTimer& /*stop*/) {
  placement_timer_.Stop();
}

// ---- replies and warnings ---------------------------------------------------

void Deputy::Do(const placement::Answer& answer) {
  const std::uint64_t sent = std::exchange(sent_, 0);
  if (auto moved = std::exchange(moved_, nullptr)) {
    moved({.outcome = OutcomeOf(answer.outcome),
           .reason = answer.reason,
           .refusal = RefusalOf(answer),
           .milliseconds = std::chrono::duration<double, std::milli>(
                               context_.clock.Monotonic() - asked_)
                               .count(),
           .bytes = sent});
  }
}

void Deputy::Do(const placement::WarnStartsAtHome& tell) {
  if (!context_.limits.OnRefusal(tell.reason)) {
    spdlog::warn("{} runs at home: {}", process_.command, tell.reason);
  }
}

void Deputy::Do(const placement::WarnCannotReturn& tell) {
  spdlog::warn(
      "process {} ({}) must return home: {}; the return failed: {}; still "
      "trying",
      Raw(process_.pid), process_.command, tell.need, tell.reason);
}

}  // namespace ssi
