#include "remote/remote_process.h"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>

#include <spdlog/spdlog.h>

#include "migration/image_wire.h"
#include "migration/limits.h"
#include "migration/move_wire.h"
#include "process/time/total_cpu_time.h"
#include "proto/allocation_frames.h"
#include "proto/message.h"
#include "proto/session_frames.h"

namespace ssi {

using migration::Role;

namespace {
using namespace std::chrono_literals;
// Usage reports start soon after arrival and then back off, so that the
// balancer learns early that the process is using CPU.
constexpr Nanos kFirstUsage = 100ms;
constexpr Nanos kUsagePeriod = 1s;
}  // namespace

RemoteProcess::RemoteProcess(RemoteContext context, std::string name,
                             const Callbacks& callbacks, Hooks hooks)
    : hooks_(std::move(hooks)),
      process_(context, std::move(name), callbacks.channel, callbacks.stream,
               {[this](const proto::FrameHeader& header,
                       std::span<const std::byte> payload) {
                  OnFrame(header, payload);
                },
                [this] {
                  if (process_.guest) {
                    process_.guest->OnRoom();
                  }
                }}),
      source_(process_, {[this](migration::Event event) {
                           mover_.Feed(Role::kSource, std::move(event));
                         },
                         [this] {
                           DropGuest();
                         }}),
      target_(process_,
              {[this](migration::Event event) {
                 mover_.Feed(Role::kTarget, std::move(event));
               },
               [this](const auto& details) {
                 MakeGuest({details.home_clock(), details.in_place()});
               },
               [this] { DropGuest(); },
               [this] {
                 SendUsage();
               }}),
      mover_(context.loop, *this),
      bulk_links_(callbacks.memories),
      shared_(callbacks.shared),
      image_expected_(callbacks.first == FirstImage::kOfOther),
      usage_timer_(context.loop),
      later_(context.loop) {}

RemoteProcess::~RemoteProcess() {
  process_.fiber.Abandon();
  DropGuest();
}

// ---- connections ------------------------------------------------------------

void RemoteProcess::Enter(const wire::GuestAdmission& admission) {
  wire::Entered entered;
  entered.set_error(admission.error());
  entered.set_refusal(admission.refusal());
  entered.set_has_fuse(process_.context.sandbox.files() != nullptr);
  process_.Transmit(proto::session::kEntered, entered);
}

Status RemoteProcess::TakeImage(UniqueFd socket,
                                const proto::TlsContext& context) {
  if (!image_expected_) {
    return Fail(ErrorCode::kDenied, "{}: unannounced image", process_.name);
  }
  SSI_ASSIGN(auto stream,
             proto::BulkStream::Server(std::move(socket), context));
  process_.memory->Open(std::move(stream), [this](const Status& status) {
    if (status) {
      image_expected_ = false;
    } else {
      spdlog::warn("{}: connection for its image: {}", process_.name,
                   status.error().message);
    }
  });
  return {};
}

// Switches to another bulk connection. The previous one is broken or has
// delivered its image.
Status RemoteProcess::OnBulkAssigned(std::uint64_t number) {
  SSI_ASSIGN(process_.memory, bulk_links_.Get(number));
  image_expected_ = false;
  return {};
}

// Home gives the connection to another process next.
void RemoteProcess::ReleaseBulk() {
  process_.memory =
      std::make_shared<migration::BulkLink>(process_.context.loop);
}

void RemoteProcess::OnFrame(const proto::FrameHeader& header,
                            std::span<const std::byte> payload) {
  if (over_) {
    return;
  }
  if (process_.fiber.IsSuspended()) {
    process_.fiber.After(
        [this, header, copy = std::vector(payload.begin(), payload.end())] {
          OnFrame(header, copy);
        });
    return;
  }
  const auto handle = [this, header](std::span<const std::byte> bytes) {
    if (auto status = HandleFrame(header, bytes); !status) {
      EndProcess(status.error().message);
    }
  };
  if (header.type != proto::session::kMapFileReply) {
    handle(payload);
    return;
  }
  const std::vector copy(payload.begin(), payload.end());
  process_.fiber.Run(
      [this, copy]() -> Status {
        wire::MapFileReply reply;
        SSI_TRY(proto::DecodeMessage(copy, reply));
        process_.CompareWithLocalCopy(reply.file());
        return {};
      },
      [handle, copy](const Status& /*compared*/) { handle(copy); });
}

Status RemoteProcess::HandleFrame(const proto::FrameHeader& header,
                                  std::span<const std::byte> payload) {
  namespace session = proto::session;
  if (header.type == session::kReply && process_.guest) {
    return process_.guest->OnReply(header.id, payload);
  }
  if (header.type == session::kMove) {
    return OnMoveFrame(payload);
  }
  if (header.type == session::kMemory) {
    return OnBulkAssigned(header.id);
  }
  if (header.type == session::kEnd) {
    SendUsage();
    DropGuest();
    process_.channel.Send(session::kEnded, 0, 0, std::span<const std::byte>());
    return {};
  }
  if (!process_.guest) {
    return {};  // the guest has left or exited
  }
  if (header.type == session::kSignal) {
    wire::SignalOffer offer;
    SSI_TRY(proto::DecodeMessage(payload, offer));
    return process_.guest->OnSignal(offer);
  }
  if (header.type == session::kOnward) {
    return OnOnward(payload);
  }
  if (header.type == session::kAskCpu) {
    process_.Transmit(session::kUsage, process_.guest->CpuUsage());
  } else if (RemoteFiles::Takes(header.type)) {
    return process_.guest->OnFileFrame(header, payload);
  } else if (header.type == session::kStop) {
    process_.guest->OnStop();
  } else if (header.type == session::kContinue) {
    process_.guest->OnContinue();
  } else if (header.type == session::kLifeReply) {
    wire::LifeReply reply;
    SSI_TRY(proto::DecodeMessage(payload, reply));
    return process_.guest->OnLifecycleReply(reply);
  } else {
    return Fail(ErrorCode::kProtocol, "frame type {}",
                static_cast<unsigned>(header.type));
  }
  return {};
}

// Home cannot have sent GO before READY, so such an arrival can be aborted.
void RemoteProcess::OnLost(const Error& error) {
  process_.fiber.Finish();
  using State = migration::TargetMachine::State;
  const State state = mover_.TargetState();
  if (state != State::kReady && state != State::kStarting) {
    mover_.Feed(Role::kTarget, migration::LinkLost{Role::kHome, error.message});
  }
  if (!process_.guest && !mover_.HasActiveRole(Role::kTarget) &&
      !mover_.HasActiveRole(Role::kSource)) {
    EndProcess(error.message);
  }
}

void RemoteProcess::OnHomeGone(const Error& error) {
  process_.fiber.Finish();
  Feed(migration::LinkLost{Role::kHome, error.message});
  EndProcess(error.message);
}

void RemoteProcess::Leave() {
  process_.fiber.Finish();
  const std::string reason = "the home node released it";
  Feed(migration::LinkLost{Role::kHome, reason});
  DropGuest();
  EndProcess(reason);
}

void RemoteProcess::EndProcess(const std::string& reason) {
  if (over_) {
    return;
  }
  over_ = true;
  if (process_.guest) {
    spdlog::warn("{}: the guest is killed: {}", process_.name, reason);
  } else {
    spdlog::debug("{}: stream closed: {}", process_.name, reason);
  }
  DropGuest();
  ReleaseBulk();
  wire::Left left;
  left.set_reason(reason);
  process_.Transmit(proto::session::kLeft, left);
  // Deferred, so as not to run inside a callback of the channel.
  later_.Call(hooks_.ended);
}

// ---- migrations -------------------------------------------------------------

Status RemoteProcess::OnMoveFrame(std::span<const std::byte> payload) {
  wire::Move move;
  SSI_TRY(proto::DecodeMessage(payload, move));
  if (move.has_rounds()) {
    if (HasGuest() && !Leaves()) {
      source_.OnPreCopyCommand(move);
    }
    return {};
  }
  SSI_ASSIGN(auto received, migration::FromWire(move));
  if (received.from != Role::kHome) {
    return Fail(ErrorCode::kProtocol,
                "migration message not from the home node");
  }
  const bool moves = mover_.HasActiveRole(Role::kTarget) ||
                     mover_.HasActiveRole(Role::kSource);
  const MoveId id = migration::MoveOf(received.message);
  if (move.has_ask()) {
    if (process_.guest || moves) {
      return Fail(ErrorCode::kProtocol,
                  "migration request for a stream that already has a process");
    }
    const wire::AskDetails& details = move.ask().details();
    process_.home_node = details.home();
    process_.command = details.command();
    target_.Begin(details);
    mover_.AddRole(migration::TargetMachine(id), target_);
  } else if (move.has_freeze() && HasGuest() && !Leaves()) {
    source_.Begin(move.freeze().onward() ? GuestSource::Route::kOnward
                                         : GuestSource::Route::kHome);
    mover_.AddRole(migration::SourceMachine(id, migration::HomeIs::kElsewhere),
                   source_);
  }
  Feed(migration::Received{received.from, std::move(received.message)});
  return {};
}

Status RemoteProcess::OnOnward(std::span<const std::byte> payload) {
  wire::SessionOpened where;
  SSI_TRY(proto::DecodeMessage(payload, where));
  if (Leaves()) {
    return Fail(ErrorCode::kProtocol,
                "onward request while it is already leaving");
  }
  source_.Connect(where, [this](const Status& status) {
    wire::OnwardReady ready;
    if (!status) {
      ready.set_error(fmt::format("{}: {}", process_.context.policy.node,
                                  status.error().message));
    }
    process_.Transmit(proto::session::kOnwardReady, ready);
  });
  return {};
}

void RemoteProcess::Feed(migration::Event event) {
  mover_.Feed(
      mover_.HasActiveRole(Role::kTarget) ? Role::kTarget : Role::kSource,
      std::move(event));
}

void RemoteProcess::Transmit(Role from, Role /*to*/,
                             const migration::Message& message) {
  wire::Move move;
  migration::ToWire(from, message, {}, move);
  if (move.has_held()) {
    move.mutable_held()->set_bytes(source_.sent().bytes);
    move.mutable_held()->set_frozen_bytes(source_.sent().frozen_bytes);
  }
  process_.Transmit(proto::session::kMove, move);
}

void RemoteProcess::OnNote(const std::string& text) {
  spdlog::info("{}: {}", process_.name, text);
}

void RemoteProcess::OnFinished(Role role, const migration::Finished& finished) {
  spdlog::debug("{}: move {}: {}", process_.name,
                migration::NameOf(finished.outcome), finished.reason);
  if (role == Role::kTarget) {
    target_.End();
    if (finished.outcome == migration::Outcome::kMoved) {
      ReleaseBulk();
      hooks_.arrived();
    }
  } else {
    source_.Close();
  }
}

Nanos RemoteProcess::TimeLeft(migration::TimerKind kind, Nanos limit,
                              Nanos waited) {
  if (process_.fiber.IsSuspended()) {
    return limit;
  }
  bool starved = kind == migration::TimerKind::kFreeze && waited == limit &&
                 process_.guest && process_.guest->WaitsForCpu();
  return starved ? migration::kStarvedLimit : limit - waited;
}

std::string RemoteProcess::DescribeBlocker() {
  return process_.guest ? process_.guest->DescribeBlocker() : "";
}

// ---- the guest --------------------------------------------------------------

Result<Guest::Child> RemoteProcess::MakeChild(const wire::Born& born) {
  if (!HasGuest()) {
    return Fail(ErrorCode::kGone, "its parent has ended");
  }
  return process_.guest->MakeChild(born);
}

void RemoteProcess::Begin(Guest::Child child, const RemoteProcess& parent) {
  process_.home_pid = Raw(child.followed.pid);
  process_.home_node = parent.home_node();
  process_.command = parent.command();
  MakeGuest(parent.terms_);
  process_.guest->Begin(std::move(child));
  usage_timer_.Start(usage_period_, [this] { SendUsage(); });
}

void RemoteProcess::MakeGuest(GuestOptions terms) {
  usage_period_ = kFirstUsage;
  terms_ = terms;
  Guest::Hooks hooks;
  hooks.exited = [this](const wire::Exit& exit) {
    process_.Transmit(proto::session::kUsage, process_.guest->Counted());
    process_.Transmit(proto::session::kExit, exit);
    Feed(migration::ProcessDied{"it ended"});
  };
  hooks.come_home = [this](const wire::ComeHome& come) {
    process_.Transmit(proto::session::kComeHome, come);
  };
  hooks.life = [this](const wire::LifeRequest& request) {
    if (request.has_execute()) {
      // If the exec succeeds, this is the last report from this node.
      process_.Transmit(proto::session::kUsage, process_.guest->Counted());
    }
    process_.Transmit(proto::session::kLife, request);
  };
  hooks.frozen = [this] {
    mover_.Feed(Role::kSource, migration::Frozen{});
  };
  hooks.settled = [this] {
    mover_.Feed(Role::kSource, migration::HomeCallsSettled{});
  };
  const RemoteContext& context = process_.context;
  process_.guest = std::make_unique<Guest>(
      Guest::Places{context.loop, context.clock, process_.channel,
                    context.files, context.sandbox, shared_,
                    context.directories, GuestRealtime::For(terms.home_clock),
                    terms.in_place},
      std::move(hooks));
}

void RemoteProcess::DropGuest() {
  process_.fiber.Finish();
  usage_timer_.Stop();
  // Stop the transfers first, since they may still access the guest. An
  // interrupted bulk connection is unusable; home opens a new one for the next
  // migration.
  process_.memory->WhenGood(nullptr);
  process_.memory->Stop();
  source_.Close();
  target_.End();
  process_.guest.reset();
}

void RemoteProcess::SendUsage() {
  if (!process_.guest || over_) {
    return;
  }
  process_.guest->ReleaseUnmappedData();
  if (auto bytes = proto::EncodeMessage(Usage())) {
    process_.channel.Send(proto::session::kUsage, 0, source_.passed(), *bytes);
  }
  usage_period_ = std::min(2 * usage_period_, kUsagePeriod);
  usage_timer_.Start(usage_period_, [this] { SendUsage(); });
}

void RemoteProcess::PollStops(std::optional<HostPid> thread) {
  process_.fiber.Resume();
  if (process_.fiber.IsSuspended()) {
    process_.fiber.After([] { ::kill(::getpid(), SIGCHLD); });
  } else if (process_.guest) {
    process_.guest->PollStops(thread);
  }
}

void RemoteProcess::AskToLeave(const std::string& reason, bool node_ends) {
  if (process_.guest && process_.guest->Running()) {
    wire::ComeHome come;
    come.set_number(-1);
    come.set_reason(reason);
    come.set_stay_home(true);
    process_.Transmit(node_ends ? proto::kNodeEnds : proto::session::kComeHome,
                      come);
  }
}

void RemoteProcess::FreezeGuest(bool frozen) {
  if (HasGuest()) {
    process_.guest->SetPaused(frozen);
  }
}

void RemoteProcess::OnInvalidate(std::uint32_t version) {
  if (!HasGuest()) {
    return;  // an arriving guest checks its files when it starts
  }
  if (version == proto::session::kMountsChanged) {
    process_.guest->Recall(
        "the home node has a new mount in a shared directory");
  } else {
    process_.guest->RecallIfStale();
  }
}

bool RemoteProcess::HasGuest() const {
  return process_.guest && process_.guest->Running();
}

const wire::Usage& RemoteProcess::Usage() {
  const auto cpu = HasGuest() ? TotalCpuTimeOf(local_pid()) : std::nullopt;
  if (std::exchange(usage_cpu_, cpu) != cpu || !cpu) {
    usage_ = process_.guest ? process_.guest->Usage() : wire::Usage();
  }
  return usage_;
}

}  // namespace ssi
