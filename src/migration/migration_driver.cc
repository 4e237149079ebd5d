#include "migration/migration_driver.h"

#include <algorithm>
#include <variant>

namespace ssi::migration {

void MigrationDriver::AddRole(HomeMachine machine, HomeEnd& end) {
  home_ = {std::move(machine), &end};
}

void MigrationDriver::AddRole(const SourceMachine& machine,
                              SourceEndpoint& end) {
  source_ = {machine, &end};
}

void MigrationDriver::AddRole(const TargetMachine& machine,
                              TargetEndpoint& end) {
  target_ = {machine, &end};
}

template <typename Self, typename Act>
auto MigrationDriver::With(Self& mover, Role role, const Act& act) {
  switch (role) {
    case Role::kSource:
      return act(mover.source_);
    case Role::kTarget:
      return act(mover.target_);
    case Role::kHome:
      break;
  }
  return act(mover.home_);
}

bool MigrationDriver::HasActiveRole(Role role) const {
  return With(*this, role,
              [](const auto& part) { return part.machine.has_value(); });
}

bool MigrationDriver::IsHere(Role role) const {
  return With(*this, role,
              [](const auto& part) { return part.end != nullptr; });
}

TargetMachine::State MigrationDriver::TargetState() const {
  return target_.machine ? target_.machine->state()
                         : TargetMachine::State::kDone;
}

// ---- events -----------------------------------------------------------------

void MigrationDriver::Feed(Role role, Event event) {
  queue_.push_back({role, std::move(event)});
  if (draining_) {
    return;
  }
  draining_ = true;
  while (!queue_.empty()) {
    Queued next = std::move(queue_.front());
    queue_.pop_front();
    Deliver(next.to, next.event);
  }
  draining_ = false;
}

void MigrationDriver::Deliver(Role role, const Event& event) {
  With(*this, role, [&](auto& part) {
    if (part.machine) {
      Carry(role, part.machine->On(event));
    }
  });
}

void MigrationDriver::Send(Role from, Role to, const Message& message) {
  if (IsHere(to)) {
    Feed(to, Received{from, message});
  } else {
    site_.Transmit(from, to, message);
  }
}

// ---- actions ----------------------------------------------------------------

struct MigrationDriver::ActionDispatcher {
  MigrationDriver& mover;
  Role role;

  void operator()(const migration::Send& send) const {
    mover.Send(role, send.to, send.message);
  }
  void operator()(const migration::StartTimer& start) const {
    mover.StartTimer(role, start.kind, start.limit, Nanos(0));
  }
  void operator()(const StopTimer& stop) const {
    mover.timers_.erase({role, stop.kind});
  }
  void operator()(const Note& note) const { mover.site_.OnNote(note.text); }
  void operator()(const Finished& finished) const {
    mover.Finish(role, finished);
  }

  void operator()(const StartPreCopy&) const {
    mover.home_.end->StartPreCopy();
  }
  void operator()(const RecordLocation&) const {
    mover.home_.end->RecordLocation();
  }
  void operator()(const BreakLink& link) const {
    mover.home_.end->BreakLink(link.peer);
  }
  void operator()(const RefuseMove& refuse) const {
    mover.site_.OnNote("a second move is refused: " + refuse.reason);
  }
  void operator()(const RefuseAbort& refuse) const {
    mover.home_.end->RefuseAbort(refuse.reason);
  }

  void operator()(const FreezeProcess&) const { mover.source_.end->Freeze(); }
  void operator()(const CancelHomeCalls&) const { mover.source_.end->Settle(); }
  void operator()(const SendImage&) const { mover.source_.end->SendImage(); }
  void operator()(const ResumeHere& resume) const {
    mover.source_.end->Resume(resume.reason);
  }
  void operator()(const EmptyStandIn&) const {
    mover.source_.end->BecomeStandIn();
  }
  void operator()(const DestroyCopy& destroy) const {
    mover.source_.end->Destroy(destroy.reason);
  }

  void operator()(const CheckAsk& check) const {
    mover.target_.end->Check(check.ask);
  }
  void operator()(const ReceiveImage&) const { mover.target_.end->Receive(); }
  void operator()(const BeginRebuild&) const { mover.target_.end->Rebuild(); }
  void operator()(const StartHere&) const { mover.target_.end->StartProcess(); }
  void operator()(const DiscardRebuild& discard) const {
    mover.target_.end->Discard(discard.reason);
  }
};

void MigrationDriver::Carry(Role role, const Actions& actions) {
  for (const auto& action : actions) {
    std::visit(ActionDispatcher{*this, role}, action);
  }
}

void MigrationDriver::StartTimer(Role role, TimerKind kind, Nanos limit,
                                 Nanos waited) {
  const Nanos left = std::max(Nanos(0), site_.TimeLeft(kind, limit, waited));
  auto& timer = timers_[{role, kind}];
  timer = std::make_unique<Timer>(loop_);
  timer->Start(left, [this, role, kind, limit, all = waited + left] {
    if (site_.TimeLeft(kind, limit, all) > Nanos(0)) {
      StartTimer(role, kind, limit, all);
    } else {
      Feed(role, TimerFired{kind, site_.DescribeBlocker()});
    }
  });
}

void MigrationDriver::Finish(Role role, const Finished& finished) {
  With(*this, role, [](auto& part) { part.machine.reset(); });
  // A source that was never frozen took no part.
  if (role == Role::kHome && source_.machine &&
      source_.machine->state() == SourceMachine::State::kRunning) {
    source_.machine.reset();
  }
  site_.OnFinished(role, finished);
}

}  // namespace ssi::migration
