#include "deputy/remote_link.h"

#include <utility>

#include <spdlog/spdlog.h>

#include "migration/limits.h"
#include "migration/move_wire.h"
#include "proto/message.h"
#include "proto/session_frames.h"

namespace ssi {

namespace frames = proto::session;

RemoteLink::RemoteLink(RemoteJobLinks& remote_jobs,
                       const wire::OpenSession& request, FirstImage first,
                       Hooks hooks)
    : first_(first),
      hooks_(std::move(hooks)),
      remote_job_(remote_jobs.To(request)),
      channel_(remote_job_->channel(), remote_jobs.NewStream(),
               ChannelCallbacks()),
      clean_(first == FirstImage::kOfOther),
      later_(remote_jobs.loop()),
      admission_timer_(remote_jobs.loop()) {
  remote_job_->Join(*this);
  wire::Enter enter;
  enter.set_pid(request.pid());
  enter.set_image_from_other(first == FirstImage::kOfOther);
  remote_jobs.DescribeTo(enter);
  if (auto bytes = proto::EncodeMessage(enter)) {
    remote_job_->channel().Send(frames::kEnter, channel_.stream(), *bytes);
  }
  if (remote_job_->Reachable()) {
    OnReachable();
  }
}

RemoteLink::RemoteLink(RemoteJobLinks& remote_jobs, const RemoteLink& parent,
                       Hooks hooks)
    : first_(FirstImage::kOfOther),
      hooks_(std::move(hooks)),
      remote_job_(parent.remote_job_),
      channel_(remote_job_->channel(), remote_jobs.NewStream(),
               ChannelCallbacks()),
      state_(State::kOpen),
      clean_(true),
      later_(remote_jobs.loop()),
      admission_timer_(remote_jobs.loop()) {
  remote_job_->Join(*this);
}

proto::StreamChannel::Callbacks RemoteLink::ChannelCallbacks() {
  return {
      [this](const proto::FrameHeader& header,
             std::span<const std::byte> payload) { OnFrame(header, payload); },
      {}};
}

RemoteLink::~RemoteLink() {
  when_renewed_ = nullptr;
  StopBulk();
  Leave();  // before another process can reuse the bulk connection
  ReleaseBulk();
}

// ---- admission --------------------------------------------------------------

void RemoteLink::OnReachable() {
  // The guest supervisor asks its daemon, which may hang even though the
  // supervisor is responsive.
  admission_timer_.Start(
      std::min(migration::BoundedGrace(remote_job_->grace()),
               migration::kGracePeriod),
      [this] {
        if (state_ == State::kEntering) {
          Fail(Error{ErrorCode::kGone, "its ssid does not answer", 0});
        }
      });
  if (remote_job_->BeginTransfer(*this) && first_ == FirstImage::kOfHome) {
    AcquireBulk();
  }
}

void RemoteLink::OnTransferAllowed() {
  if (renewing_ || first_ == FirstImage::kOfHome) {
    AcquireBulk();
  }
  CheckOpen();
}

void RemoteLink::OnPageConnection(const Status& status) {
  if (status) {
    CheckOpen();
  } else if (!Open()) {
    Fail(status.error());
  }
}

void RemoteLink::OnEntered(std::span<const std::byte> payload) {
  wire::Entered entered;
  if (auto status = proto::DecodeMessage(payload, entered); !status) {
    Fail(status.error());
  } else if (!entered.error().empty()) {
    FailToOpen(Error{entered.refusal() == wire::REFUSAL_ANOTHER
                         ? ErrorCode::kRetry
                         : ErrorCode::kDenied,
                     entered.error().substr(0, migration::kMaxPeerText), 0});
  } else if (state_ == State::kEntering) {
    remote_job_->SetHasFuse(entered.has_fuse());
    state_ = State::kEntered;
    CheckOpen();
  }
}

void RemoteLink::CheckOpen() {
  const bool whole = first_ == FirstImage::kOfOther
                         ? remote_job_->MayTransfer(*this)
                         : HasBulk();
  if (state_ == State::kEntered && whole && remote_job_->ServesPages()) {
    state_ = State::kOpen;
    auto opened = hooks_.opened;
    opened({});
  }
}

void RemoteLink::OnFrame(const proto::FrameHeader& header,
                         std::span<const std::byte> payload) {
  if (header.type == frames::kEntered) {
    OnEntered(payload);
  } else if (header.type == frames::kLeft) {
    wire::Left left;
    auto status = proto::DecodeMessage(payload, left);
    Fail(Error{ErrorCode::kGone,
               status ? left.reason().substr(0, migration::kMaxPeerText)
                      : status.error().message,
               0});
  } else if (Open()) {
    auto on_frame = hooks_.on_frame;
    on_frame(header, payload);
  }
}

// ---- bulk connection --------------------------------------------------------

void RemoteLink::AcquireBulk() {
  memory_ = remote_job_->TakeIdleBulk();
  const bool there = memory_.has_value();
  if (!there) {
    memory_ = remote_job_->OpenBulk(
        [this](const Status& status) { OnBulkConnected(status); });
  }
  channel_.Send(frames::kMemory, 0, memory_->number,
                std::span<const std::byte>());
  if (there) {
    EndRenewal();
  }
}

void RemoteLink::ReleaseBulk() {
  remote_job_->EndTransfer(*this);
  if (!memory_) {
    return;
  }
  auto memory = *std::exchange(memory_, std::nullopt);
  if (clean_ && memory.client->link().StillGood()) {
    remote_job_->PoolBulk(std::move(memory));
  } else {
    remote_job_->DropBulk(std::move(memory));
  }
}

void RemoteLink::OnBulkConnected(const Status& status) {
  if (status) {
    EndRenewal();
    CheckOpen();
  } else if (Open()) {
    spdlog::warn("node {}: bulk connection: {}", node(),
                 status.error().message);
    EndRenewal();
  } else {
    Fail(status.error());
  }
}

void RemoteLink::RenewBulk() {
  const bool busy = memory_ && memory_->client->link().Busy();
  if (Connected() && !HasBulk() && !renewing_ && !busy) {
    ReleaseBulk();
    renewing_ = true;
    clean_ = false;
    if (remote_job_->BeginTransfer(*this)) {
      AcquireBulk();
    }
  }
}

void RemoteLink::WhenRenewed(std::function<void()> then) {
  if (renewing_) {
    when_renewed_ = std::move(then);
  } else {
    then();
  }
}

void RemoteLink::EndRenewal() {
  if (std::exchange(renewing_, false) && when_renewed_) {
    later_.Call(std::exchange(when_renewed_, nullptr));
  }
}

void RemoteLink::RunBulk(std::function<void(proto::BulkStream&)> work,
                         std::function<void()> done) {
  memory_->client->link().Run(std::move(work), std::move(done));
}

void RemoteLink::StopBulk() {
  if (memory_ && memory_->client->link().Stop()) {
    EndRenewal();  // in case a renewal was cancelled
  }
}

void RemoteLink::InvalidateBulk() {
  StopBulk();
  if (memory_) {
    memory_->client->link().MarkBroken();
  }
}

// ---- events of the remote job -----------------------------------------------

void RemoteLink::OnLost(const Error& error) {
  if (!Open()) {
    Fail(error);
    return;
  }
  if (memory_) {
    // Whatever broke the syscall channel may have broken this one too.
    memory_->client->link().MarkBroken();
  }
  auto lost = hooks_.lost;
  lost(error);
}

void RemoteLink::OnBack(Nanos after) {
  if (Open()) {
    auto back = hooks_.back;
    back(after);
  }
}

void RemoteLink::OnRefused(const Error& error) {
  FailToOpen(error);
}

void RemoteLink::OnOver(const Error& error) {
  Fail(error);
}

// ---- closing ----------------------------------------------------------------

void RemoteLink::Leave() {
  if (!std::exchange(left_, true)) {
    remote_job_->channel().Drop(channel_.stream());
    remote_job_->channel().Send(frames::kLeave, channel_.stream());
    remote_job_->Part(*this);
  }
}

// The hook may destroy this link, so it must be called last.
void RemoteLink::Fail(const Error& error) {
  if (!Open()) {
    FailToOpen(error.WithContext("node " + node()));
    return;
  }
  state_ = State::kOver;
  Leave();
  auto closed = hooks_.closed;
  closed(error);
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): whose it is may end
void RemoteLink::FailToOpen(Error error) {
  if (state_ != State::kOver) {
    state_ = State::kOver;
    Leave();
    auto opened = hooks_.opened;
    opened(std::unexpected(std::move(error)));
  }
}

}  // namespace ssi
