#include "job/whole/job_departure.h"

#include <poll.h>
#include <signal.h>
#include <sys/stat.h>

#include <algorithm>
#include <span>
#include <utility>

#include <fmt/ranges.h>
#include <spdlog/spdlog.h>

#include "base/strings.h"
#include "base/this_machine.h"
#include "base/version.h"
#include "checkpoint/files/client_caches.h"
#include "checkpoint/files/held_locks.h"
#include "checkpoint/files/needed_files.h"
#include "checkpoint/machine.h"
#include "checkpoint/memory/job_pre_copy.h"
#include "checkpoint/obstacles.h"
#include "checkpoint/processes/process_facts.h"
#include "checkpoint/processes/process_tree.h"
#include "checkpoint/processes/stopped_job.h"
#include "checkpoint/processes/timed_waits.h"
#include "checkpoint/sockets/tcp_ports.h"
#include "checkpoint/store/directories.h"
#include "job/whole/departure_checks.h"
#include "job/whole/directory_metadata.h"
#include "job/whole/image_transfer.h"
#include "migration/limits.h"
#include "process/procfs/processes.h"
#include "process/tracing/shared_tracer.h"
#include "proto/bulk_stream.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

// Time for the target to read the job's mapped files and accept or refuse.
constexpr Nanos kAskLimit = 60s;
// A node whose file system is slower than this is not a useful target.
constexpr std::chrono::milliseconds kFilesLimit = 20s;

// Sets `relayed` to the standard streams whose files the target cannot see.
Status CompareFiles(const checkpoint::NeededFiles& needed,
                    const std::string& node, const wire::JobAnswer& answer,
                    std::vector<std::string>& relayed) {
  FileAnswer files;
  if (!files.ParseFromString(answer.files())) {
    return Fail(ErrorCode::kProtocol, "{} sent a malformed file list", node);
  }
  SSI_ASSIGN(auto compared, needed.Compare(files, node, kFilesLimit));
  relayed = std::move(compared.relayed);
  return compared.obstacles.empty() ? Status()
                                    : Fail(ErrorCode::kDenied, "{}",
                                           fmt::join(compared.obstacles, "; "));
}

Status Refused(const std::string& node, const wire::JobAnswer& answer) {
  if (answer.reasons().empty()) {
    return {};
  }
  return Fail(ErrorCode::kDenied, "{}: {}", node,
              fmt::join(answer.reasons(), "; "));
}

}  // namespace

struct JobDeparture::Image {
  Image(checkpoint::ScratchDirectory in, checkpoint::Store its)
      : directory(std::move(in)), store(std::move(its)) {}

  // Returns the files that the target needs, relative to `directory`.
  Result<std::vector<std::string>> Files() const {
    SSI_ASSIGN(auto numbers, store.Numbers());
    const std::string name = std::to_string(numbers.back());
    SSI_ASSIGN(auto files,
               checkpoint::FilesBelow(store.PathOf(numbers.back())));
    for (auto& file : files) {
      file.insert(0, name + "/");
    }
    for (const auto& sha256 : answer.programs()) {
      files.push_back("kept/" + ToHex(sha256));
    }
    files.emplace_back(kMetadataFileName);
    return files;
  }

  // Completes the history's line about this migration.
  void NoteTransfer(std::uint64_t pre_copied) {
    auto& lines = *terms.mutable_history()->mutable_lines();
    if (pre_copied != 0 && !lines.empty()) {
      *lines.rbegin()->mutable_text() +=
          "; " + memory::DescribeTransfer(bytes, bytes - pre_copied);
    }
  }

  checkpoint::ScratchDirectory directory;
  checkpoint::Store store;
  wire::JobAnswer answer;
  wire::JobTerms terms;
  wire::JobArrived arrived;
  std::vector<std::string> relayed;  // standard streams via home
  std::vector<int> own_files;        // those that the target opens itself
  memory::PreCopySender sender;
  bool wants_round = false;
  std::optional<checkpoint::BegunCheckpoint> begun;
  std::optional<checkpoint::TakenCheckpoint> taken;
  std::optional<checkpoint::SharedPorts> ports;
  PendingKills kills;  // before the dump
  std::uint64_t bytes = 0;
};

JobDeparture::JobDeparture(Loop& loop, const Clock& clock, Plan plan,
                           HostPid root, JobQuiescer& halt,
                           std::function<void(const wire::JobMoved&)> arrived)
    : loop_(loop),
      clock_(clock),
      plan_(std::move(plan)),
      root_(root),
      quiescer_(halt),
      arrived_(std::move(arrived)),
      place_(plan_.criu),
      timer_(loop) {}

void JobDeparture::Begin(Destination to, OnEnd end) {
  state_ = State::kAsking;
  to_ = std::move(to);
  end_ = std::move(end);
  began_ = clock_.Monotonic();
  lock_since_ = {};
  timer_.Start(kAskLimit, [this] {
    GiveUp(Error{ErrorCode::kGone, to_.node + " does not answer", 0});
  });
  link_ = std::make_unique<migration::BulkLink>(loop_);
  dial_ = std::make_unique<proto::Dial>(
      loop_, to_.session, proto::Purpose::kBulk, [this](auto dialed) {
        auto stream = dialed ? proto::BulkStream::Client(
                                   std::move(dialed->socket), dialed->context)
                             : std::unexpected(dialed.error());
        if (!stream) {
          GiveUp(stream.error().WithContext("node " + to_.node));
          return;
        }
        link_->Open(*std::move(stream), [this](const Status& opened) {
          if (opened) {
            Ask();
          } else {
            GiveUp(opened.error().WithContext("node " + to_.node));
          }
        });
      });
}

void JobDeparture::Work(std::function<Status(proto::BulkStream&)> work,
                        std::function<void()> then) {
  auto status = std::make_shared<Status>();
  link_->Run([status, work = std::move(work)](
                 proto::BulkStream& stream) { *status = work(stream); },
             [this, status, then = std::move(then)] {
               if (*status) {
                 then();
               } else {
                 GiveUp(status->error().code == ErrorCode::kGone
                            ? status->error().WithContext("node " + to_.node)
                            : status->error());
               }
             });
}

void JobDeparture::Ask() {
  auto directory = checkpoint::ScratchDirectory::Make();
  auto store = directory ? checkpoint::Store::OpenToWrite(directory->path())
                         : std::unexpected(directory.error());
  if (!store) {
    GiveUp(store.error());
    return;
  }
  image_ = std::make_shared<Image>(*std::move(directory), *std::move(store));
  Work(
      [image = image_, root = root_, about = plan_.about, terms = plan_.terms,
       to = to_](proto::BulkStream& stream) mutable -> Status {
        SSI_TRY(checkpoint::PrepareCheckpoint(image->store, root, about));
        SSI_TRY(CheckNoneIsConnected(root));
        SSI_TRY(CheckLeavesNothingBehind(root, about.settings().reconnects()));
        SSI_TRY(checkpoint::CheckNoneHasLease(LivingOf(root)));
        checkpoint::DescribeMachine(about);
        wire::JobOffer offer;
        offer.set_about(about.SerializeAsString());
        offer.set_comes_home(to.is_home);
        offer.set_options(terms.SerializeAsString());
        offer.set_version(SSI_VERSION);
        SSI_ASSIGN(
            auto needed,
            checkpoint::NeededFiles::Ask(
                LivingOf(root), {about.temporary_directory()}, kFilesLimit));
        offer.set_files(needed.question().SerializeAsString());
        offer.set_realtime(SystemClock().Real().count());
        SSI_TRY(SendMessage(stream, offer));
        SSI_TRY(ReceiveMessage(stream, image->answer));

        SSI_TRY(Refused(to.node, image->answer));
        return CompareFiles(needed, to.node, image->answer, image->relayed);
      },
      [this] { PreCopyMemory(); });
}

void JobDeparture::AwaitProgress(Nanos limit, const char* otherwise) {
  progress_.emplace(clock_.Monotonic());
  CheckProgress(limit, otherwise);
}

void JobDeparture::CheckProgress(Nanos limit, const char* otherwise) {
  progress_->Look(link_->BytesTransferred(), clock_.Monotonic());
  const Nanos left = progress_->Left(limit);
  if (left == Nanos(0)) {
    GiveUp(
        Error{ErrorCode::kGone, fmt::format("{} {}", to_.node, otherwise), 0});
    return;
  }
  timer_.Start(left,
               [this, limit, otherwise] { CheckProgress(limit, otherwise); });
}

void JobDeparture::PreCopyMemory() {
  if (auto runs = CheckNoneIsPaused(root_);
      !runs && !quiescer_.Holds() && !to_.is_evacuation) {
    GiveUp(runs.error());
    return;
  }
  AwaitProgress(migration::kGracePeriod, "is not receiving its memory");
  if (!image_->sender.WorthTracking(LivingOf(root_)).empty()) {
    auto tracked = quiescer_.Pause([this] {
      return checkpoint::TrackDirtyPages(image_->sender, LivingOf(root_));
    });
    if (!tracked) {
      GiveUp(tracked.error());
      return;
    }
  }
  Work(
      [image = image_](proto::BulkStream& stream) -> Status {
        SSI_ASSIGN(image->wants_round, image->sender.SendRound(stream));
        return {};
      },
      [this] {
        if (image_->wants_round) {
          PreCopyMemory();
        } else {
          StopJob();
        }
      });
}

void JobDeparture::StopJob() {
  constexpr Nanos kPause = 100ms;
  if (quiescer_.Holds()) {  // a checkpoint is being taken
    timer_.Start(kPause, [this] { StopJob(); });
    return;
  }
  state_ = State::kCopying;
  timer_.Stop();
  link_->Join();  // no worker thread while forking
  quiescer_.Begin(
      "to migrate with its whole job", [this] { return Prepare(); },
      [this](const auto& streams) { Copy(streams); });
}

// Called while the job is still running.
Status JobDeparture::Prepare() {
  SSI_TRY(to_.is_evacuation ? Status() : CheckNoneIsPaused(root_));
  SSI_TRY(CheckNoneIsConnected(root_));  // may have changed since Ask()
  if (!image_->begun) {  // else criu still waits from an earlier attempt
    SSI_ASSIGN(auto begun,
               checkpoint::BeginCheckpoint(image_->store, place_, root_));
    SSI_TRY(begun.dump->AwaitReady());
    begun.sender = &image_->sender;
    image_->begun.emplace(std::move(begun));
  }
  plan_.about.clear_waits();
  checkpoint::MarkWaits(checkpoint::TreeBelow(root_), plan_.about);
  checkpoint::MarkPauses(checkpoint::TreeBelow(root_), plan_.about);
  quiescer_.RestoreDeadlines(plan_.about);
  return {};
}

void JobDeparture::Copy(const Result<checkpoint::StoppedStreams>& streams) {
  if (!streams) {
    state_ = State::kAsking;  // the job has already resumed
    GiveUp(streams.error());
    return;
  }
  if (WaitsForLock()) {
    return;
  }
  stopped_since_ = clock_.Monotonic();
  image_->kills = PendingKillsBelow(root_);
  checkpoint::FilesToSave files;
  files.directories = {plan_.about.temporary_directory()};
  files.limit = std::numeric_limits<std::uint64_t>::max();
  files.include_open_files = false;
  files.job_started_at = plan_.job_started_at;
  checkpoint::StoppedStreams still = *streams;
  image_->own_files = checkpoint::LeaveAtHome(image_->relayed, still.streams);
  auto taken = checkpoint::TakeCheckpoint(
      image_->store, *std::exchange(image_->begun, std::nullopt), root_, files,
      still, plan_.about);
  if (!taken) {
    if (taken.error().code == ErrorCode::kGone) {
      spdlog::error(
          "criu was killed while saving the job, which may therefore die of "
          "signal {}",
          SIGTRAP);
    }
    GiveUp(taken.error());
    return;
  }
  if (plan_.undo_log != nullptr) {
    plan_.undo_log->PrepareToLeave(taken->manifest);
  }
  image_->ports.emplace(taken->manifest);
  image_->taken.emplace(*std::move(taken));
  // Directories must be writable while they are filled;
  // RestoreDirectoryMetadata() sets their real modes afterwards.
  for (auto& entry : *image_->taken->manifest.mutable_others()) {
    entry.set_mode(S_ISDIR(entry.mode()) ? entry.mode() | S_IRWXU
                                         : entry.mode());
  }
  Send();
}

bool JobDeparture::WaitsForLock() {
  constexpr std::chrono::milliseconds kAlone{200};
  auto lock = checkpoint::WaitForLocks(checkpoint::TreeBelow(root_), kAlone);
  if (!lock && std::ranges::all_of(checkpoint::TreeBelow(root_),
                                   checkpoint::IsStoppedOrGone)) {
    return false;
  }
  lock_ =
      lock.value_or("a process that held a lock has started another process");
  const Nanos now = clock_.Monotonic();
  lock_since_ = lock_since_.value_or(now);
  state_ = State::kAsking;
  quiescer_.End();
  AwaitUnlocked(now);
  return true;
}

// Some programs retake a lock within microseconds and are never seen without
// it, so the job is stopped again after a while regardless.
void JobDeparture::AwaitUnlocked(Nanos tried) {
  constexpr Nanos kLimit = 20s;
  constexpr Nanos kBetweenTries = 1s;
  constexpr Nanos kPause = 30ms;
  const Nanos now = clock_.Monotonic();
  if (now - *lock_since_ > kLimit) {
    GiveUp(Error{
        ErrorCode::kRetry,
        fmt::format("{} for more than {} s: a lock cannot be held on two nodes",
                    lock_, kLimit / 1s),
        0});
  } else if (!checkpoint::IsLockHeld(checkpoint::TreeBelow(root_))) {
    StopJob();
  } else if (now - tried > kBetweenTries) {
    PreCopyMemory();  // sends the new dirty pages, then stops the job
  } else {
    // Add jitter, to avoid running in lockstep with such a program.
    timer_.Start(kPause + Nanos(RandomId() % kPause.count()),
                 [this, tried] { AwaitUnlocked(tried); });
  }
}

void JobDeparture::Send() {
  image_->terms = plan_.terms;
  *image_->terms.mutable_history() = to_.history();
  AwaitProgress(migration::JobRestoreLimit(MemoryBelow(root_)),
                "did not restore the job in time");
  Work(
      [image = image_, node = to_.node, processes = LivingOf(root_),
       own = plan_.about.temporary_directory()](
          proto::BulkStream& stream) -> Status {
        SSI_TRY(checkpoint::FlushJobFiles(processes, image->taken->manifest));
        const std::uint64_t pre_copied = image->sender.outcome().sent;
        SSI_TRY(image->sender.SendRest(stream));
        SSI_TRY(checkpoint::FinishImage(
            image->store, *std::exchange(image->taken, std::nullopt)));
        SSI_TRY(SaveDirectoryMetadata(
            own,
            fmt::format("{}/{}", image->directory.path(), kMetadataFileName)));
        SSI_ASSIGN(auto files, image->Files());
        SSI_ASSIGN(image->bytes,
                   SendFiles(stream, image->directory.path(), files));
        image->bytes += image->sender.outcome().sent;
        image->NoteTransfer(pre_copied);
        SSI_TRY(SendMessage(stream, image->terms));
        SSI_TRY(ReceiveMessage(stream, image->arrived));
        return image->arrived.error().empty()
                   ? Status()
                   : Fail(ErrorCode::kDenied, "{}: {}", node,
                          image->arrived.error());
      },
      [this] {
        if (PendingKillsBelow(root_) != image_->kills ||
            !std::ranges::all_of(LivingOf(root_),
                                 checkpoint::IsStoppedOrGone)) {
          GiveUp(Error{ErrorCode::kRetry,
                       "one of its processes got a signal meanwhile", 0});
          return;
        }
        timer_.Stop();
        state_ = State::kDeciding;
        wire::JobMoved moved;
        moved.set_node(to_.node);
        *moved.mutable_session() = to_.session;
        moved.set_directory(image_->arrived.directory());
        *moved.mutable_history() = image_->terms.history();
        moved.mutable_files()->Add(image_->own_files.begin(),
                                   image_->own_files.end());
        moved.set_yields(image_->answer.boot() == BootId() &&
                         std::ranges::any_of(LivingOf(root_), WritesNamedFile));
        arrived_(moved);
      });
}

void JobDeparture::GiveUp(const Error& error) {
  timer_.Stop();
  dial_.reset();
  link_.reset();  // closes its connection
  image_.reset();
  const bool still = state_ == State::kCopying || state_ == State::kDeciding;
  state_ = State::kFree;
  if (still && quiescer_.Holds()) {
    quiescer_.End();
  }
  std::exchange(end_, nullptr)(std::unexpected(error));
}

void JobDeparture::Abort(const std::string& reason) {
  if (state_ == State::kCopying) {
    quiescer_.Cancel();
  }
  if (state_ == State::kAsking || state_ == State::kCopying) {
    GiveUp(Error{ErrorCode::kGone, reason, 0});
  }
}

void JobDeparture::OnStays(const std::string& reason) {
  if (state_ == State::kDeciding) {
    GiveUp(Error{ErrorCode::kDenied, reason, 0});
  }
}

void JobDeparture::Yield() const {
  constexpr int kLimitMs = 10'000;
  std::vector<UniqueFd> processes;
  for (HostPid pid : LivingOf(root_)) {
    processes.push_back(PidFdOpen(Raw(pid)).value_or(UniqueFd()));
    ::kill(Raw(pid), SIGKILL);
  }
  for (const auto& process : processes) {
    pollfd ended{process.get(), POLLIN, 0};
    for (int ms = 0;
         process.valid() && ms < kLimitMs && ::poll(&ended, 1, 1) == 0; ++ms) {
      PollSharedTracer();
    }
  }
}

void JobDeparture::OnLeft() {
  if (state_ != State::kDeciding) {
    return;
  }
  state_ = State::kLeft;
  const Nanos now = clock_.Monotonic();
  const std::uint64_t bytes = image_->bytes;
  image_.reset();
  std::exchange(end_,
                nullptr)(Moved{now - began_, now - stopped_since_, bytes});
}

}  // namespace ssi
