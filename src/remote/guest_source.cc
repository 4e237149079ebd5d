#include "remote/guest_source.h"

#include <utility>
#include <vector>

#include <spdlog/spdlog.h>

#include "proto/session_frames.h"

namespace ssi {

namespace {
constexpr const char* kLinkLost = "the connection for memory transfer is lost";
}  // namespace

void GuestSource::Fail(std::string reason) {
  hooks_.tell(migration::StepFailed{std::move(reason)});
}

void GuestSource::Connect(const wire::SessionOpened& where,
                          std::function<void(Status)> ready) {
  if (auto passed = process_.Pass("guest.onward"); !passed) {
    ready(passed);
    return;
  }
  outbound_ = std::make_unique<migration::BulkClient>(
      process_.context.loop, where, proto::Purpose::kImage, std::move(ready));
}

bool GuestSource::WithLink(std::function<void(migration::BulkLink&)> then) {
  if (route_ == Route::kHome && !process_.memory->IsBroken()) {
    process_.memory->WhenGood(
        [this, then = std::move(then)] { then(*process_.memory); });
    return true;
  }
  const bool is_good =
      route_ == Route::kOnward && outbound_ && outbound_->link().Good();
  if (is_good) {
    then(outbound_->link());
  }
  return is_good;
}

void GuestSource::Close() {
  timer_.Stop();
  if (process_.guest) {
    process_.guest->Track(nullptr);
  }
  if (const auto link = std::exchange(pre_copy_link_, nullptr)) {
    link->WhenGood(nullptr);
    link->Stop();
  }
  outbound_.reset();
  pre_copy_.reset();
}

// ---- pre-copy ---------------------------------------------------------------

void GuestSource::OnPreCopyCommand(const wire::Move& move) {
  const wire::Rounds::Word word = move.rounds().word();
  if (word == wire::Rounds::SEND && !pre_copy_) {
    move_ = move.move();
    Begin(move.rounds().onward() ? Route::kOnward : Route::kHome);
    process_.guest->IsWorthPreCopy() ? Track(0) : ReportPreCopyDone({});
  } else if (word == wire::Rounds::STOP) {
    Close();
  } else if (pre_copy_) {
    pre_copy_->Expedite();
  } else if (timer_.running()) {
    ReportPreCopyDone({});
  }
}

// Starts dirty page tracking. Skips pre-copy if all threads remain blocked in
// syscalls: downtime costs such a process nothing.
void GuestSource::Track(int tries) {
  constexpr int kMaxTries = 10;
  timer_.Start(std::chrono::milliseconds(10), [this, tries] {
    tries < kMaxTries ? Track(tries + 1) : ReportPreCopyDone({});
  });
  process_.guest->Track([this](Result<DirtyPageTracker> tracker) {
    timer_.Stop();
    if (!tracker) {
      ReportPreCopyDone({});
      return;
    }
    pre_copy_ = std::make_shared<memory::PreCopySender>();
    pre_copy_->Add(HomePid{process_.home_pid}, *std::move(tracker));
    pre_copy_link_ = route_ == Route::kHome ? process_.memory : nullptr;
    if (!WithLink([this](migration::BulkLink& link) { SendRounds(link); })) {
      ReportPreCopyDone(ssi::Fail(ErrorCode::kGone, "{}", kLinkLost));
    }
  });
}

void GuestSource::SendRounds(migration::BulkLink& link) {
  auto status = std::make_shared<Status>();
  link.Run(
      [status, pre_copy = pre_copy_](proto::BulkStream& bulk) {
        *status = pre_copy->SendToStagingArea(bulk);
      },
      [this, status] { ReportPreCopyDone(*status); });
}

void GuestSource::ReportPreCopyDone(const Status& status) {
  timer_.Stop();
  process_.guest->Track(nullptr);
  wire::Move move;
  move.set_move(move_);
  wire::Rounds& sent = *move.mutable_rounds();
  sent.set_word(wire::Rounds::SENT);
  sent.set_error(status ? "" : status.error().message);
  sent.set_note(pre_copy_ ? pre_copy_->outcome().Describe() : "");
  process_.Transmit(proto::session::kMove, move);
}

// ---- stop and copy ----------------------------------------------------------

void GuestSource::Freeze() {
  if (auto passed = process_.Pass("guest.freezing"); !passed) {
    Fail(passed.error().message);
    return;
  }
  process_.guest->Freeze();
}

void GuestSource::Settle() {
  process_.guest->Settle();
}

void GuestSource::SendImage() {
  if (!WithLink([this](migration::BulkLink& link) { Stream(link); })) {
    Fail(kLinkLost);
  }
}

void GuestSource::Stream(migration::BulkLink& link) {
  auto passed = process_.Pass("guest.sending");
  process_.channel.Send(proto::session::kSettled, 0, 0,
                        std::span<const std::byte>());
  // No syscall is in flight, so this is the final usage on this node.
  process_.Transmit(proto::session::kUsage, process_.guest->Usage());
  auto captured =
      passed ? process_.guest->Capture() : std::unexpected(passed.error());
  if (!captured) {
    Fail(captured.error().message);
    return;
  }
  // Home has all files that are mapped; another node may lack some.
  std::vector<migration::FileSource> sources;
  if (route_ == Route::kOnward) {
    sources =
        migration::FileSourcesOf(*captured, [this](const MappedFile& file) {
          const UniqueFd* here = process_.context.files.Find(file);
          return here == nullptr ? -1 : here->get();
        });
  }
  auto result = std::make_shared<Result<migration::SendResult>>();
  link.Run(
      [result, captured = *std::move(captured), sources = std::move(sources),
       pid = process_.guest->pid(),
       pre_copy = pre_copy_](proto::BulkStream& bulk) {
        *result = migration::StreamImage(bulk, captured, pid, sources,
                                         pre_copy.get());
      },
      [this, result] { OnSent(*result); });
}

void GuestSource::OnSent(const Result<migration::SendResult>& sent) {
  auto passed = process_.Pass("guest.held");
  if (!sent || !passed) {
    Fail(sent ? passed.error().message : sent.error().message);
    return;
  }
  sent_ = *sent;
  hooks_.tell(migration::ImageSent{sent->checksum});
}

// If the connection closed at once, the target might report that to home before
// the real cause of the failure arrives there.
void GuestSource::LetOutboundLinger() {
  constexpr std::chrono::seconds kLinger{5};
  if (outbound_ && outbound_->link().StillGood()) {
    lingering_ = std::move(outbound_);
    linger_timer_.Start(kLinger, [this] { lingering_.reset(); });
  }
}

void GuestSource::Resume(const std::string& reason) {
  spdlog::info("{}: resumes here: {}", process_.name, reason);
  process_.memory->WhenGood(nullptr);
  process_.memory->Stop();
  LetOutboundLinger();
  Close();
  process_.guest->Resume();
}

void GuestSource::Destroy(const std::string& reason) {
  spdlog::debug("{}: copy destroyed: {}", process_.name, reason);
  (void)process_.Pass("guest.destroying");
  hooks_.drop_guest();
}

}  // namespace ssi
