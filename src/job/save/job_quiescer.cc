#include "job/save/job_quiescer.h"

#include <utility>

namespace ssi {

namespace {

// A process that takes longer is blocked on a disk or a file server.
constexpr std::chrono::seconds kStopLimit{5};
// The reader of the job's output may have stopped reading.
constexpr std::chrono::seconds kSettleLimit{5};
// Gigabytes of output may have to reach a busy file server.
constexpr std::chrono::minutes kOutputSyncLimit{2};

}  // namespace

JobQuiescer::JobQuiescer(Loop& loop, const Clock& clock,
                         const std::string& home, HostPid root, Hooks hooks)
    : clock_(clock),
      root_(root),
      hooks_(std::move(hooks)),
      gathering_(loop, clock, home, hooks_.deputies, hooks_.release_held),
      timer_(loop) {}

void JobQuiescer::Begin(const std::string& reason,
                        std::function<Status()> prepare, OnQuiesced then) {
  prepare_ = std::move(prepare);
  then_ = std::move(then);
  gathering_.Begin(reason,
                   [this](const Status& together) { StopAll(together); });
}

void JobQuiescer::Cancel() {
  if (!std::exchange(then_, nullptr)) {
    return;
  }
  prepare_ = nullptr;
  timer_.Stop();
  if (still_) {
    End();
  } else {
    LetGo();
  }
}

void JobQuiescer::StopAll(const Status& together) {
  if (!together) {
    LetGo();
    std::exchange(then_, nullptr)(std::unexpected(together.error()));
    return;
  }
  if (auto prepared = std::exchange(prepare_, nullptr)(); !prepared) {
    LetGo();
    std::exchange(then_, nullptr)(std::unexpected(prepared.error()));
    return;
  }
  since_ = clock_.Monotonic();
  auto still = checkpoint::StoppedJob::Stop(root_, kStopLimit);
  if (!still) {
    LetGo();
    std::exchange(then_, nullptr)(std::unexpected(still.error()));
    return;
  }
  still_.emplace(*std::move(still));
  timer_.Start(kSettleLimit, [this] {
    Tell(Fail(ErrorCode::kRetry, "the job's output is not being read"));
  });
  hooks_.settle_streams(
      [this, asked = ++asked_](Result<checkpoint::StoppedStreams> streams) {
        if (then_ && asked == asked_) {
          Tell(std::move(streams));
        }
      });
}

void JobQuiescer::OnSyncing() {
  if (then_ && still_) {
    timer_.Start(kOutputSyncLimit, [this] {
      Tell(Fail(ErrorCode::kRetry,
                "the job's output has not reached the disk in {} minutes",
                kOutputSyncLimit.count()));
    });
  }
}

void JobQuiescer::Tell(Result<checkpoint::StoppedStreams> streams) {
  timer_.Stop();
  if (streams && postponed_) {
    streams = Fail(ErrorCode::kRetry, "the job is about to be stopped");
  }
  if (!streams) {
    End();
  }
  std::exchange(then_, nullptr)(std::move(streams));
}

Status JobQuiescer::Pause(const std::function<Status()>& look) const {
  if (!gathering_.AreAllHome() || !hooks_.release_held()) {
    return {};
  }
  SSI_ASSIGN(auto still, checkpoint::StoppedJob::Stop(root_, kStopLimit));
  return look();
}

Nanos JobQuiescer::End() {
  still_.reset();
  Nanos stood_still = clock_.Monotonic() - since_;
  LetGo();
  hooks_.on_resumed();
  return stood_still;
}

void JobQuiescer::LetGo() {
  gathering_.LetGo();
  if (auto signal = std::exchange(postponed_, nullptr)) {
    signal();
  }
}

}  // namespace ssi
