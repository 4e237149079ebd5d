#include "deputy/home_move.h"

#include <unistd.h>

#include <algorithm>
#include <map>

#include <spdlog/spdlog.h>

#include "base/fault.h"
#include "base/files.h"
#include "fs/shared/mount_directories.h"
#include "migration/compatibility.h"
#include "migration/image_wire.h"
#include "migration/move_wire.h"
#include "process/cpu/cpu_features.h"
#include "process/cpu/cpu_numbers.h"
#include "process/procfs/private_memory.h"
#include "process/procfs/threads.h"
#include "proto/message.h"
#include "proto/session_frames.h"
#include "supervisor/call_payload.h"

namespace ssi {

using migration::Direction;
using migration::HomeIs;
using migration::Role;

namespace {

using namespace std::chrono_literals;

migration::Move MoveOf(MoveId id, const HomeMove::Plan& plan,
                       const std::string& home, Nanos grace) {
  migration::Move move;
  move.id = id;
  move.direction = plan.direction;
  move.source = plan.direction == Direction::kDeparture ? home
                : plan.direction == Direction::kOnward  ? plan.from
                                                        : plan.node;
  move.target = plan.direction == Direction::kReturn ? home : plan.node;
  move.grace = grace;
  return move;
}

// Returns the highest tid of the process, or 0 if the threads cannot be listed.
std::int32_t HighestTid(HostPid pid) {
  auto threads = ThreadsOf(pid);
  return threads && !threads->empty() ? Raw(std::ranges::max(*threads)) : 0;
}

// Adds the files that the process has mapped at home to `details`.
void DescribeMappedFiles(HomeProcess& process, HashCache& hashes,
                         wire::AskDetails& details) {
  auto vmas = ReadVmaRanges(LivingThread(process.pid));
  if (!vmas) {
    return;
  }
  const FileView view(LivingThread(process.pid));
  std::map<std::uint32_t, bool> seen;
  for (const auto& vma : *vmas) {
    if (vma.kind != Vma::Kind::kFile) {
      continue;
    }
    auto id = process.files.Find(vma, view);
    if (id && !std::exchange(seen[*id], true)) {
      process.files.LearnHash(*id, hashes, MappedFiles::kMaxHashedBytes);
      migration::FileToWire(*process.files.Get(*id), *details.add_files());
    }
  }
}

}  // namespace

HomeMove::HomeMove(HomeContext& context, HomeProcess& process, Plan plan,
                   Hooks hooks)
    : context_(context),
      process_(process),
      plan_(std::move(plan)),
      hooks_(std::move(hooks)),
      id_(MoveId{RandomId()}),
      progress_(context.clock.Monotonic()),
      mover_(context.loop, *this),
      go_timer_(context.loop),
      later_(context.loop) {
  mover_.AddRole(
      migration::HomeMachine(MoveOf(id_, plan_, context.node, context.grace)),
      *this);
  auto tell = [this](Role role) {
    return [this, role](migration::Event event) {
      mover_.Feed(role, std::move(event));
    };
  };
  if (plan_.direction == Direction::kDeparture) {
    source_.emplace(
        context_, process_, figures_,
        StandInSource::Hooks{tell(Role::kSource), hooks_.away, hooks_.resumed});
    mover_.AddRole(migration::SourceMachine(id_, HomeIs::kHere), *source_);
  } else if (plan_.direction == Direction::kReturn) {
    target_.emplace(context_, process_, figures_, plan_.node,
                    StandInTarget::Hooks{tell(Role::kTarget), hooks_.home});
    mover_.AddRole(migration::TargetMachine(id_), *target_);
  }
}

HomeMove::~HomeMove() {
  process_.threads.WhenIdle(nullptr);
  process_.threads.ForgetOffers();
  if (process_.session) {
    process_.session->StopBulk();
  }
}

// ---- events -----------------------------------------------------------------

void HomeMove::Begin() {
  (void)fault::Hit("home.asking");
  figures_.began = context_.clock.Monotonic();
  if (!IsOnward()) {
    process_.session->BeginMove();
    passed_before_ = process_.session->BulkBytes();
  }
  migration::Move move = MoveOf(id_, plan_, context_.node, context_.grace);
  hop_.from = move.source;
  hop_.to = move.target;
  hop_.reason = plan_.reason;
  hop_.at = context_.clock.Real();
  migration::Ask ask;
  ask.move = id_;
  ask.version = migration::CaptureVersion(supervisor::kPayloadVersion);
  ask.features = CpuFeatures();
  if (source_) {
    plan_.size = PrivateMemoryOf(LivingThread(process_.pid));
  }
  ask.size = plan_.size;
  ask.reason = plan_.reason;
  process_.fiber.Run(
      [this] {
        if (source_) {
          DescribeMappedFiles(process_, context_.hashes, details_);
        }
        return Status();
      },
      [this, ask](const Status& /*described*/) {
        mover_.Feed(Role::kHome, migration::MoveRequested{ask});
      });
}

Status HomeMove::OnFrame(Link link, std::span<const std::byte> payload) {
  wire::Move wire_move;
  SSI_TRY(proto::DecodeMessage(payload, wire_move));
  if (wire_move.has_rounds()) {
    const wire::Rounds& sent = wire_move.rounds();
    if (wire_move.move() == Raw(id_) && PeerAt(link) == Role::kSource) {
      OnPreCopied(sent.error().empty()
                      ? Result<std::string>(
                            sent.note().substr(0, migration::kMaxPeerText))
                      : Fail(ErrorCode::kGone, "{}",
                             sent.error().substr(0, migration::kMaxPeerText)));
    }
    return {};
  }
  SSI_ASSIGN(auto received, migration::FromWire(wire_move));
  if (received.from != PeerAt(link)) {
    return Fail(ErrorCode::kProtocol, "message from the {} on the wrong link",
                migration::NameOf(received.from));
  }
  progress_.Step(context_.clock.Monotonic());
  if (wire_move.has_held() && IsOnward()) {
    figures_.bytes = wire_move.held().bytes();
    figures_.frozen_bytes = wire_move.held().frozen_bytes();
  }
  if (wire_move.has_accept() && plan_.directories) {
    SessionWith(Role::kTarget)->NoteDirectories();
  }
  bool held =
      wire_move.has_held() && migration::MoveOf(received.message) == id_;
  mover_.Feed(Role::kHome,
              migration::Received{received.from, std::move(received.message)});
  if (held && target_) {
    target_->OnHeld();
  }
  return {};
}

void HomeMove::OnSettled() {
  if (target_) {
    target_->OnSettled();
  }
}

// Refused after GO, which the target has received or will receive by
// retransmission.
void HomeMove::GiveUp(const std::string& reason) {
  mover_.Feed(Role::kHome, migration::AbortRequested{reason});
}

void HomeMove::OnLinkLost(Link link, const std::string& reason) {
  link_lost_ = true;
  mover_.Feed(Role::kHome, migration::LinkLost{PeerAt(link), reason});
}

void HomeMove::OnProcessGone(const std::string& reason) {
  mover_.Feed(Role::kHome, migration::ProcessGone{reason});
  mover_.Feed(Role::kSource, migration::ProcessDied{reason});
  mover_.Feed(Role::kTarget, migration::StepFailed{reason});
}

// ---- pre-copy ---------------------------------------------------------------

void HomeMove::StartPreCopy() {
  if (source_) {
    source_->StartPreCopy([this](const auto& note) { OnPreCopied(note); });
  } else if (plan_.is_needed) {
    OnPreCopied("");
  } else {
    SendPreCopyCommand(wire::Rounds::SEND);
  }
}

void HomeMove::Expedite() {
  if (!std::exchange(plan_.is_needed, true) && IsPreCopying()) {
    SendPreCopyCommand(wire::Rounds::EXPEDITE);
  }
}

void HomeMove::SendPreCopyCommand(wire::Rounds::Word word) {
  wire::Move move;
  move.set_move(Raw(id_));
  move.mutable_rounds()->set_word(word);
  move.mutable_rounds()->set_onward(IsOnward());
  const auto bytes = proto::EncodeMessage(move);
  if (bytes && !source_ && process_.session && process_.session->Open()) {
    process_.session->channel().Send(proto::session::kMove, 0, 0, *bytes);
  }
}

void HomeMove::OnPreCopied(const Result<std::string>& note) {
  if (!IsPreCopying()) {
    return;
  }

  progress_.Step(context_.clock.Monotonic());
  if (!note || (IsOnward() && process_.group_stop.stopped)) {
    mover_.Feed(
        Role::kHome,
        migration::StepFailed{note ? "it is stopped" : note.error().message});
    return;
  }
  if (!note->empty()) {
    process_.history.Note(hop_.at, *note);
  }
  auto go_on = [this] {
    mover_.Feed(Role::kHome, migration::PreCopied{});
  };
  if (source_) {
    go_on();
    return;
  }
  process_.group_stop.returns_home = !IsOnward();
  // Hold back signals at home while the process leaves its node.
  process_.threads.Hold([this, go_on, alive = std::weak_ptr(alive_)] {
    if (!alive.expired()) {
      go_timer_.Start(Nanos(0), go_on);  // not from a stop handler
    }
  });
}

// ---- messages to other nodes ------------------------------------------------

Role HomeMove::PeerAt(Link link) const {
  switch (plan_.direction) {
    case Direction::kDeparture:
      return Role::kTarget;
    case Direction::kReturn:
      return Role::kSource;
    case Direction::kOnward:
      break;
  }
  bool switched = decision_ != Decision::kOpen;
  return (link == Link::kOther) == switched ? Role::kSource : Role::kTarget;
}

RemoteLink* HomeMove::SessionWith(Role role) const {
  return role == PeerAt(Link::kOfProcess) ? process_.session.get()
                                          : process_.other_session.get();
}

void HomeMove::Transmit(Role from, Role to, const migration::Message& message) {
  RemoteLink* session = SessionWith(to);
  if (session == nullptr || !session->Open()) {
    return;
  }
  if (std::holds_alternative<migration::Freeze>(message)) {
    (void)fault::Hit("home.freezing");
    // Approximate: the remote node freezes the process slightly later.
    figures_.froze = context_.clock.Monotonic();
  }
  if (std::holds_alternative<migration::Go>(message) && IsOnward() &&
      decision_ != Decision::kGoSent) {
    OfferSignalsThenGo();
    return;
  }
  if (std::holds_alternative<migration::Ask>(message)) {
    DescribeAsk(details_);
  }
  wire::Move move;
  migration::ToWire(from, message, details_, move);
  if (move.has_freeze()) {
    move.mutable_freeze()->set_onward(IsOnward());
  }
  if (auto bytes = proto::EncodeMessage(move)) {
    session->channel().Send(proto::session::kMove, 0, 0, *bytes);
  } else {
    spdlog::error("process {}: {}", Raw(process_.pid), bytes.error().message);
  }
}

// A signal raised by a syscall whose result is in the image must be delivered
// before the next instruction, so offer pending signals before sending GO.
void HomeMove::OfferSignalsThenGo() {
  constexpr Nanos kMaxGoDelay = 2s;
  go_timer_.Start(kMaxGoDelay, [this] { SendGo(); });
  process_.threads.ReleaseAndOffer([this] {
    // Deferred, so as not to run in the last thread's stop handler.
    go_timer_.Start(Nanos(0), [this] { SendGo(); });
  });
}

void HomeMove::SendGo() {
  if (std::exchange(decision_, Decision::kGoSent) != Decision::kGoSent) {
    Transmit(Role::kHome, Role::kTarget, migration::Go{id_});
  }
}

void HomeMove::DescribeAsk(wire::AskDetails& details) {
  details.set_home(context_.node);
  details.set_command(process_.command);
  details.set_possible_cpus(ConfiguredCpus());
  details.set_home_clock(context_.home_clock);
  details.set_in_place(context_.in_place);
  details.set_highest_pid(HighestTid(process_.pid));
  details.set_locked(LockedMemoryOf(LivingThread(process_.pid)));
  if (plan_.directories) {
    details.set_directories(WithOwnMounts(plan_.directories->inquiry.question())
                                .SerializeAsString());
  }
  if (IsOnward()) {
    for (const auto* file : process_.files.All()) {
      if (file->inode != 0) {
        migration::FileToWire(*file, *details.add_files());
      }
    }
    // The target's remote job may be newer than these invalidations.
    for (const std::uint32_t version : process_.files.StaleVersions()) {
      context_.remote_jobs->Invalidate(version);
    }
  }
  // Read the clocks last, so that they are as fresh as possible on arrival.
  details.set_realtime_ns(context_.clock.Real().count());
  details.set_monotonic_ns(context_.clock.Monotonic().count());
  details.set_boot_ns(context_.clock.Boot().count());
}

// ---- actions of the state machines ------------------------------------------

void HomeMove::RecordLocation() {
  (void)fault::Hit("home.committing");
  if (IsOnward()) {
    hooks_.switched();
  }
  decision_ = Decision::kPlaceRecorded;
}

void HomeMove::BreakLink(Role /*peer*/) {
  process_.session.reset();
}

void HomeMove::RefuseAbort(const std::string& reason) {
  spdlog::info("process {}: {}", Raw(process_.pid), reason);
}

void HomeMove::OnNote(const std::string& text) {
  spdlog::debug("process {}: {}", Raw(process_.pid), text);
}

std::uint64_t HomeMove::BytesTransferred() const {
  if (IsOnward() || !process_.session) {
    return passed_;
  }
  const std::uint64_t passed = process_.session->BulkBytes();
  return passed - std::min(passed, passed_before_);
}

std::string HomeMove::DescribeProgress() const {
  const std::uint64_t all =
      IsOnward() || figures_.bytes == 0 ? plan_.size : figures_.bytes;
  if (mover_.HomeState() < migration::HomeMachine::State::kPreCopying ||
      all == 0) {
    return "";
  }
  const bool is_again =
      BytesTransferred() > all + all / 50;  // beyond framing overhead
  const char* state = IsPreCopying() ? "; it keeps running" : "";
  return is_again ? fmt::format(
                        "{} transferred for {} of memory, because dirty pages "
                        "are resent{}",
                        FormatSize(BytesTransferred()), FormatSize(all), state)
                  : fmt::format("{} of {} transferred{}",
                                FormatSize(std::min(BytesTransferred(), all)),
                                FormatSize(all), state);
}

Nanos HomeMove::TimeLeft(migration::TimerKind kind, Nanos limit, Nanos waited) {
  if (process_.fiber.IsSuspended()) {
    return migration::Progress::kLook;  // a freeze has its own limits
  }
  if (kind == migration::TimerKind::kCommit) {
    progress_.Look(BytesTransferred(), context_.clock.Monotonic());
    return progress_.Left(limit);
  }
  // A busy node is awaited while its heartbeats keep the connection up. The
  // process runs meanwhile.
  const auto& target = IsOnward() ? process_.other_session : process_.session;
  if (kind == migration::TimerKind::kAsk && waited >= limit &&
      waited < context_.grace && target && target->Connected()) {
    return migration::Progress::kLook;
  }
  // A link counts as lost only when the grace period has already expired or the
  // peer is dead.
  if (kind == migration::TimerKind::kGrace && link_lost_) {
    return Nanos(0);
  }
  // RUNNING cannot arrive while reconnecting.
  bool waits = kind == migration::TimerKind::kStart && process_.session &&
               process_.session->Open() && !process_.session->Connected();
  return waits ? limit : limit - waited;
}

// ---- completion -------------------------------------------------------------

void HomeMove::OnFinished(Role role, const migration::Finished& finished) {
  if (role == Role::kHome) {
    outcome_ = finished;
    RecordHop(finished);
    if (decision_ == Decision::kOpen) {
      SendPreCopyCommand(wire::Rounds::STOP);
    }
    if (hop_.moved && !IsOnward() && process_.session) {
      process_.session->EndMove();
    }
  }
  if (outcome_ && !mover_.HasActiveRole(Role::kSource) &&
      !mover_.HasActiveRole(Role::kTarget)) {
    // Deferred, because the hook destroys this object.
    process_.fiber.After([this, alive = std::weak_ptr(alive_)] {
      if (!alive.expired()) {
        later_.Call([told = hooks_.finished, end = *outcome_] { told(end); });
      }
    });
  }
}

void HomeMove::RecordHop(const migration::Finished& finished) {
  hop_.moved = finished.outcome == migration::Outcome::kMoved;
  if (!hop_.moved) {
    hop_.reason = finished.reason;
  }
  Nanos now = context_.clock.Monotonic();
  hop_.whole = now - figures_.began;
  hop_.frozen = figures_.froze == Nanos(0) ? Nanos(0) : now - figures_.froze;
  hop_.bytes = figures_.bytes;
  hop_.frozen_bytes = figures_.frozen_bytes;
  process_.history.Add(hop_);
}

}  // namespace ssi
