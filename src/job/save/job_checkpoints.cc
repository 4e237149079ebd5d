#include "job/save/job_checkpoints.h"

#include <sys/resource.h>
#include <unistd.h>

#include <filesystem>
#include <utility>

#include <fmt/ranges.h>
#include <spdlog/spdlog.h>

#include "base/path_names.h"
#include "base/text_format.h"
#include "base/wording.h"
#include "checkpoint/checkpoint_options.h"
#include "checkpoint/files/directory_prescan.h"
#include "checkpoint/files/working_directory.h"
#include "checkpoint/memory/snapshot_room.h"
#include "checkpoint/obstacles.h"
#include "checkpoint/processes/process_tree.h"
#include "checkpoint/processes/timed_waits.h"
#include "checkpoint/sockets/pending_answers.h"
#include "checkpoint/undo/log/segments.h"
#include "job/save/task_saves.h"

namespace ssi {

namespace {

// Lowers this thread's priority so that a job that needs all CPUs comes first.
// Skips the main thread, which has other work later and could not undo it.
void LowerThreadPriority() {
  constexpr int kNice = 10;
  if (::gettid() != ::getpid()) {
    ::setpriority(PRIO_PROCESS, 0, kNice);  // per thread on Linux
  }
}

// Returns the shared directories that guests change through another client of
// the file system.
SharedDirectories ChangedByOtherClients(const HomeContext& home) {
  SharedDirectories directories =
      CoherentDirectories(home.directories->directories());
  std::erase_if(directories,
                [](const SharedDirectory& one) { return !one.waits; });
  return directories;
}

bool Overlap(const SharedDirectories& shared,
             const std::vector<std::string>& paths) {
  return std::ranges::any_of(paths, [&shared](const std::string& given) {
    std::error_code gone;
    const std::string path = std::filesystem::weakly_canonical(given, gone);
    return std::ranges::any_of(shared, [&path](const SharedDirectory& one) {
      return IsInOrBelow(path, one.path) || IsInOrBelow(one.path, path);
    });
  });
}

}  // namespace

Result<std::unique_ptr<JobCheckpoints>> JobCheckpoints::Begin(
    Loop& loop, const Clock& clock, Plan plan, JobQuiescer& halt,
    std::function<void()> made) {
  SSI_ASSIGN(auto store, checkpoint::Store::OpenToWrite(plan.directory));
  return std::unique_ptr<JobCheckpoints>(new JobCheckpoints(
      loop, clock, std::move(plan), std::move(store), halt, std::move(made)));
}

JobCheckpoints::JobCheckpoints(Loop& loop, const Clock& clock, Plan plan,
                               checkpoint::Store store, JobQuiescer& halt,
                               std::function<void()> made)
    : loop_(loop),
      clock_(clock),
      plan_(std::move(plan)),
      store_(std::move(store)),
      quiescer_(halt),
      made_(std::move(made)),
      place_(plan_.criu),
      interval_(plan_.about.settings().every()),
      announced_interval_(interval_),
      early_timer_(loop),
      timer_(loop) {
  store_.BuildOn(plan_.restored_from);
  // A checkpoint from an earlier generation of the job.
  if (newest_.number = Last(); newest_.number > 0) {
    auto manifest = store_.Read(newest_.number);
    newest_.taken_at =
        Nanos(manifest ? static_cast<std::int64_t>(manifest->taken_at()) : 0);
  }
  WaitForNext();
}

void JobCheckpoints::WaitForNext() {
  next_due_at_ = clock_.Monotonic() + interval_;
  WaitUntilDue();
}

void JobCheckpoints::WaitUntilDue() {
  if (interval_ > Nanos(0)) {
    timer_.Start(std::max(next_due_at_ - clock_.Monotonic(), Nanos(0)),
                 [this] { Take(nullptr); });
  }
}

void JobCheckpoints::AdaptInterval() {
  interval_ = IntervalAfter(plan_.about.settings(), newest_.cost.duration);
  if (interval_ > announced_interval_ * 5 / 4) {
    announced_interval_ = interval_;
    spdlog::warn(
        "saving it takes {}, so it is now saved every {}; {} sets a fixed "
        "interval",
        FormatDuration(newest_.cost.duration),
        FormatDuration(std::chrono::round<std::chrono::minutes>(interval_)),
        AdviceFor(Remedy::kEvery));
  }
}

// A task is saved at once, since no user will watch its restart. The delay
// grows, because the cause may recur after each checkpoint.
void JobCheckpoints::TakeSoon() {
  const Nanos every(plan_.about.settings().every());
  const bool is_task = plan_.task != nullptr;
  const Nanos delay = is_task ? early_delay_ - kFirstEarlyDelay : early_delay_;
  if (early_delay_ < every || (is_task && every == Nanos(0)) ||
      delay == Nanos(0)) {
    early_delay_ *= 2;
    early_timer_.Start(delay, [this] { busy() ? TakeSoon() : Take(nullptr); });
  }
}

void JobCheckpoints::Take(OnTaken taken, Ending ending) {
  if (!taken && plan_.may_be_dying()) {
    WaitForNext();
    return;
  }
  const Occasion occasion = taken && ending == Ending::kResume
                                ? Occasion::kRequest
                                : Occasion::kRoutine;
  occasion_ = busy() ? std::max(occasion_, occasion) : occasion;
  asked_.push_back(std::move(taken));
  if (asked_.size() > 1) {
    return;
  }
  timer_.Stop();
  early_timer_.Stop();
  ending_ = ending;
  Attempt();
}

void JobCheckpoints::Try(OnTaken taken) {
  occasion_ = Occasion::kTry;
  asked_.push_back(std::move(taken));
  timer_.Stop();
  ending_ = Ending::kResume;
  Attempt();
}

void JobCheckpoints::Thaw() {
  ending_ = Ending::kResume;
  if (freeze_ == Freeze::kUntilKilled) {
    ResumeJob();
  }
}

void JobCheckpoints::ResumeJob() {
  if (std::exchange(freeze_, Freeze::kOver) != Freeze::kOver &&
      quiescer_.Holds()) {
    taken_.cost.pause = quiescer_.End();
  }
}

Status JobCheckpoints::CheckNotDying() const {
  return occasion_ != Occasion::kRequest && plan_.may_be_dying()
             ? Fail(ErrorCode::kRetry, "its processes have got SIGTERM")
             : Status();
}

void JobCheckpoints::Attempt() {
  constexpr std::chrono::milliseconds kTurnPause{200};
  if (plan_.task != nullptr && !plan_.task->MayBegin(plan_.about)) {
    timer_.Start(kTurnPause, [this] { Attempt(); });
    return;
  }
  taken_ = {};
  Work(
      [this]() -> Status {
        const UniqueFd lock = plan_.task != nullptr
                                  ? TaskSaves::LockPrograms(plan_.about)
                                  : UniqueFd();
        checkpoint::Manifest about = plan_.about;
        about.mutable_settings()->set_reconnects(true);  // Prepare() decides
        SSI_TRY(checkpoint::PrepareCheckpoint(store_, plan_.root, about));
        WarnAboutClients();
        ScanDirectories();
        return {};
      },
      [this] { StopJob(); });
}

// Runs on the worker thread.
void JobCheckpoints::ScanDirectories() {
  files_ = plan_.files;
  if (plan_.task != nullptr) {
    return;  // its working directory is shared
  }
  const bool copies = plan_.about.settings().replicas() > 0 ||
                      IsWorthCopying(plan_.about, plan_.directory);
  plan_.about.mutable_directory()->set_is_copied(copies);
  if (copies) {
    files_.directories.push_back(plan_.about.working_directory());
  }
  files_.prescan = std::make_shared<checkpoint::DirectoryPrescan>(
      files_.directories, files_.left_out);
}

void JobCheckpoints::StopJob() {
  constexpr std::chrono::milliseconds kPause{100};
  if (quiescer_.Holds()) {  // the job is about to migrate
    timer_.Start(kPause, [this] { StopJob(); });
    return;
  }
  quiescer_.Begin(
      "for a checkpoint", [this] { return Prepare(); },
      [this](const auto& streams) { Copy(streams); });
}

// Warns once about connections from outside the job, unless it is a service.
void JobCheckpoints::WarnAboutClients() {
  if (plan_.about.task().port() != 0) {
    return;
  }
  auto clients = checkpoint::FindClients(checkpoint::TreeBelow(plan_.root));
  if (clients && !clients->empty() && !std::exchange(told_clients_, true)) {
    spdlog::warn(
        "connections from outside of the job will not survive a restart: {}",
        fmt::join(*clients, ", "));
  }
}

// Runs `work` on a worker thread. An error ends the attempt.
void JobCheckpoints::Work(std::function<Status()> work,
                          std::function<void()> then) {
  auto status = std::make_shared<Status>();
  work_ = std::make_unique<migration::BulkTask>(
      loop_, [status, work = std::move(work)] { *status = work(); },
      [this, status, then = std::move(then)] {
        work_.reset();
        if (*status) {
          then();
        } else {
          End(*status);
        }
      });
}

bool JobCheckpoints::IsWantedNow() const {
  return ending_ == Ending::kStop ||
         (plan_.task != nullptr ? plan_.task->is_urgent()
                                : occasion_ == Occasion::kRequest);
}

// Called while the job is still running.
Status JobCheckpoints::Prepare() {
  SSI_TRY(CheckNotDying());
  if (Overlap(ChangedByOtherClients(*plan_.home), files_.directories)) {
    files_.prescan.reset();  // inotify has missed those changes
  }
  SSI_ASSIGN(auto begun,
             checkpoint::BeginCheckpoint(store_, place_, plan_.root));
  SSI_TRY(begun.dump->AwaitReady());
  begun_.emplace(std::move(begun));
  // A task makes three attempts, which must fit into Slurm's 30 s.
  const Nanos patience = std::chrono::seconds(IsWantedNow() ? 3 : 1);
  if (plan_.task != nullptr) {
    plan_.task->AwaitUnlocked(patience);
  }
  if (!plan_.about.settings().reconnects()) {
    SSI_TRY(connections_.Await(plan_.root, patience));
  }
  plan_.about.clear_waits();
  checkpoint::MarkWaits(checkpoint::TreeBelow(plan_.root), plan_.about);
  quiescer_.RestoreDeadlines(plan_.about);
  return {};
}

// A routine checkpoint does not wait: it is seldom used, and a connection that
// only seems to await an answer would stop the job each time.
void JobCheckpoints::AwaitAnswers() const {
  constexpr std::chrono::seconds kLimit{8};  // Slurm's notice is 30 s
  if (!plan_.about.settings().reconnects() || !IsWantedNow()) {
    return;
  }
  if (const auto peers =
          checkpoint::AwaitAnswers(checkpoint::TreeBelow(plan_.root), kLimit);
      !peers.empty()) {
    spdlog::warn(
        "no complete answer has come from {} in {} s; if the job awaits one, "
        "it gets ECONNRESET when it resumes from this checkpoint",
        fmt::join(peers, ", "), kLimit.count());
  }
}

// A connection often causes the attempt, and would then be caught in use.
Status JobCheckpoints::CheckNoRequestIsCut() const {
  return occasion_ == Occasion::kTry && plan_.about.settings().reconnects() &&
                 !checkpoint::AwaitAnswers(checkpoint::TreeBelow(plan_.root),
                                           Nanos(0))
                      .empty()
             ? Fail(ErrorCode::kRetry, "it waits for an answer")
             : Status();
}

Result<checkpoint::TakenCheckpoint> JobCheckpoints::Dump(
    const checkpoint::StoppedStreams& streams) {
  SSI_TRY(CheckNoRequestIsCut());
  checkpoint::BegunCheckpoint begun = *std::exchange(begun_, std::nullopt);
  const auto idle =
      plan_.about.settings().reconnects()
          ? std::set<std::uint64_t>()
          : connections_.Confirm(checkpoint::TreeBelow(plan_.root));
  begun.idle_connections = idle.value_or(std::set<std::uint64_t>());
  // A refusal from there renews the waits that the stop has interrupted.
  begun.check = [&](checkpoint::Manifest& manifest) -> Status {
    SSI_TRY(idle);
    return plan_.task != nullptr ? plan_.task->OnFrozen(manifest) : Status();
  };
  SSI_ASSIGN(auto taken,
             checkpoint::TakeCheckpoint(store_, std::move(begun), plan_.root,
                                        files_, streams, plan_.about));
  SSI_TRY(plan_.task != nullptr ? plan_.task->OnDumped(taken) : Status());
  SSI_TRY(CheckNotDying());
  SSI_TRY(plan_.undo_log->BeginAt(taken));
  return taken;
}

JobCheckpoints::Freeze JobCheckpoints::FreezeAfter(
    const checkpoint::TakenCheckpoint& taken) const {
  if (ending_ == Ending::kStop) {
    return Freeze::kUntilKilled;
  }
  return !taken.pages ||
                 checkpoint::HasRoomForSnapshot(
                     taken.pages->MostCopied(),
                     plan_.task != nullptr ? plan_.task->snapshots() : 1)
             ? Freeze::kOver
             : Freeze::kUntilWritten;
}

void JobCheckpoints::Copy(const Result<checkpoint::StoppedStreams>& streams) {
  if (!streams) {
    End(std::unexpected(streams.error()));
    return;
  }
  AwaitAnswers();
  dumped_at_ = clock_.Monotonic();
  auto taken = Dump(*streams);
  freeze_ = taken ? FreezeAfter(*taken) : Freeze::kOver;
  if (freeze_ == Freeze::kOver) {
    taken_.cost.pause = quiescer_.End();
  }
  if (const Status logged =
          taken ? plan_.undo_log->Commit() : std::unexpected(taken.error());
      !logged) {
    End(logged);
    return;
  }
  taken_.taken_at =
      Nanos(static_cast<std::int64_t>(taken->manifest.taken_at()));
  if (freeze_ != Freeze::kOver || IsWantedNow()) {
    taken->draft.pages().UseAllCpus();
  }
  copied_.emplace(*std::move(taken));
  if (freeze_ != Freeze::kUntilWritten) {
    SyncNodes();
    return;
  }
  Work([this] { return checkpoint::WriteSnapshots(*copied_); },
       [this] {
         ResumeJob();
         SyncNodes();
       });
}

// The checkpoint must survive the loss of a node, with its page cache.
void JobCheckpoints::SyncNodes() {
  if (ChangedByOtherClients(*plan_.home).empty()) {
    Write();
    return;
  }
  plan_.home->remote_jobs->SyncFiles(
      [this, alive = std::weak_ptr(alive_)](const Status& synced) {
        if (alive.expired()) {
          return;
        }
        if (synced) {
          Write();
        } else {
          End(synced);
        }
      });
}

void JobCheckpoints::Write() {
  if (plan_.task == nullptr) {
    DescribeWorkingDirectory(copied_->manifest);
  }
  WarnAboutUnsavedFiles(copied_->manifest);
  // A requested checkpoint may have a deadline, such as an allocation's end.
  // Other tasks wait for a task's turn.
  const bool can_be_slow =
      asked_.size() == 1 && !asked_.front() && plan_.task == nullptr;
  Work(
      [this, can_be_slow]() -> Status {
        if (can_be_slow) {
          LowerThreadPriority();
        }
        SSI_TRY(checkpoint::FinishCheckpoint(
            store_, *std::exchange(copied_, std::nullopt),
            plan_.about.settings().keep(), &taken_.cost.pages));
        return undo::Segments(plan_.directory).Prune();
      },
      [this] { End({}); });
}

// Warns about files that were not saved, whenever that list changes.
void JobCheckpoints::WarnAboutUnsavedFiles(
    const checkpoint::Manifest& manifest) {
  std::vector<std::string> paths;
  for (const auto& file : manifest.files()) {
    // The undo log covers the others.
    const bool needs_copy =
        manifest.settings().replicas() > 0 ||
        std::ranges::any_of(files_.directories,
                            std::bind_front(IsInOrBelow, file.path()));
    if (file.copy() == checkpoint::JobFile::LEFT_OUT && needs_copy) {
      paths.push_back(file.path());
    }
  }
  if (!paths.empty() && paths != left_out_) {
    spdlog::warn(
        "files that the job may have changed exceed --save-limit and are not "
        "in its checkpoints: {}",
        fmt::join(paths, ", "));
  }
  left_out_ = std::move(paths);
}

unsigned JobCheckpoints::Last() const {
  auto numbers = store_.Numbers();
  return numbers && !numbers->empty() ? numbers->back() : 0;
}

void JobCheckpoints::ReportFailure(const Error& error, unsigned last) {
  if (plan_.task != nullptr) {
    if (!asked_.front()) {
      plan_.task->OnPeriodicFailure(error);
    }
    return;
  }
  // Do not repeat the same warning at each attempt, nor that of Termination.
  const bool is_known =
      failure_ == error.message || ending_ == Ending::kStop || !CheckNotDying();
  failure_ = error.message;
  spdlog::log(is_known ? spdlog::level::debug : spdlog::level::warn,
              "no checkpoint, the {} continues: {}; {}", JobWord(), failure_,
              last == 0 ? "there is none yet"
                        : fmt::format("the latest is number {}", last));
}

void JobCheckpoints::End(const Status& status) {
  begun_.reset();
  copied_.reset();
  files_.prescan.reset();
  if (!status) {
    ResumeJob();
  }
  if (plan_.task != nullptr) {
    plan_.task->EndTurn();
  }
  if (!status && occasion_ == Occasion::kTry) {
    WaitUntilDue();
    Answer(std::unexpected(status.error()));
    return;
  }
  if (plan_.task != nullptr && plan_.task->ShouldRetry(status)) {
    timer_.Start(TaskSaves::kRetryPause, [this] { Attempt(); });
    return;
  }
  if (plan_.task != nullptr) {
    plan_.task->OnOutcome(status);
  }
  const unsigned last = Last();
  Result<Taken> result = taken_;
  if (status) {
    result->number = last;
    result->cost.duration = clock_.Monotonic() - dumped_at_;
    newest_ = *result;
    AdaptInterval();
    failure_.clear();
    made_();
    spdlog::info("checkpoint {} in {}: the job was paused for {:.2f} s", last,
                 plan_.directory, InSeconds(taken_.cost.pause));
  } else {
    result = std::unexpected(status.error());
    ReportFailure(status.error(), last);
  }
  WaitForNext();
  Answer(result);  // which may start the next one
}

void JobCheckpoints::OnCommandExited() {
  work_.reset();  // waits until the directory is no longer being written
  Answer(Fail(ErrorCode::kGone, "the job has ended"));
}

void JobCheckpoints::Answer(const Result<Taken>& result) {
  for (const auto& taken : std::exchange(asked_, {})) {
    if (taken) {
      taken(result);
    }
  }
}

}  // namespace ssi
