#include "job/save/task_saves.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstring>
#include <thread>

#include <spdlog/spdlog.h>

#include "base/check.h"
#include "base/files.h"
#include "base/path_names.h"
#include "checkpoint/files/client_caches.h"
#include "checkpoint/files/find_files.h"
#include "checkpoint/files/local_files.h"
#include "checkpoint/files/node_entries.h"
#include "checkpoint/files/task_files.h"
#include "checkpoint/processes/process_tree.h"
#include "checkpoint/processes/stopped_job.h"
#include "checkpoint/space/fork_into.h"
#include "job/save/save_turn.h"
#include "process/procfs/private_memory.h"
#include "process/procfs/threads.h"
#include "process/tracing/shared_tracer.h"

namespace ssi {

namespace {

constexpr int kMaxSaveAttempts = 3;
constexpr int kMaxAttemptsBetweenLocks = 20;

}  // namespace

// Private files exist nowhere else, so all are saved, whatever their age.
void TaskSaves::Adapt(JobCheckpoints::Plan& plan) {
  plan.task = this;
  plan.files.directories = {plan.about.temporary_directory()};
  plan.files.job_started_at = 0;
}

void TaskSaves::Begin(JobCheckpoints& checkpoints) {
  obstacles_ = std::make_unique<ObstacleWatch>(job_, checkpoints);
  if (job_.options.task->is_checkpoint_due) {
    checkpoints.Take(nullptr);
  }
}

void TaskSaves::OnRequest(JobCheckpoints& checkpoints,
                          const FrontMessage& request) {
  is_urgent_ = is_urgent_ || request.value == 0;
  if (request.kind == FrontMessage::Kind::kHurry) {
    return;
  }
  const auto ending = request.kind == FrontMessage::Kind::kTakeAndStop
                          ? JobCheckpoints::Ending::kStop
                          : JobCheckpoints::Ending::kResume;
  // A checkpoint in progress may predate the request, and lets the task run on.
  const bool must_wait = checkpoints.busy();
  const auto on_taken =
      [=, this, &checkpoints](const Result<JobCheckpoints::Taken>& taken) {
        if (job_.main_status) {
          return;
        }
        is_urgent_ = is_urgent_ && must_wait;
        if (must_wait) {
          OnRequest(checkpoints, request);
        } else if (!taken) {
          job_.front->SendText(FrontMessage::Kind::kNotTaken,
                               taken.error().message);
        } else if (ending == JobCheckpoints::Ending::kStop) {
          Stop(checkpoints.store(), taken->number);
        } else {
          job_.front->Tell(FrontMessage::Kind::kTaken,
                           static_cast<int>(taken->number));
        }
      };
  checkpoints.Take(on_taken,
                   must_wait ? JobCheckpoints::Ending::kResume : ending);
}

void TaskSaves::Stop(const checkpoint::Store& store, unsigned number) {
  // A batch system may have sent SIGCONT. The undo log then has the rest.
  const bool is_frozen = std::ranges::all_of(frozen_, [](HostPid pid) {
    return checkpoint::IsStoppedOrGone(pid) && !HasExited(pid);
  });
  // The whole namespace at once: an orphaned process group would be continued.
  SSI_CHECK(HostPid{::getpid()} == checkpoint::kInit);
  ::kill(-1, SIGKILL);
  if (is_frozen) {
    undo_log_.Seal();
    (void)store.MarkStopped(number);  // or else the undo log decides
  }
  job_.front->Tell(FrontMessage::Kind::kTaken, static_cast<int>(number));
  ::_exit(0);
}

bool TaskSaves::MayBegin(const checkpoint::Manifest& about) {
  constexpr std::uint64_t kSmallTask = std::uint64_t{64} << 20;
  // The holders may be frozen, as in a suspended allocation.
  constexpr Nanos kLongestWait = std::chrono::minutes(10);
  constexpr unsigned kCountless = 1U << 16;
  std::uint64_t memory = 0;
  for (const HostPid pid : checkpoint::TreeBelow(HostPid{job_.main})) {
    memory += PrivateMemoryOf(pid);
  }
  if (memory >= kSmallTask) {
    turn_ = TakeSaveTurn(about.temporary_directory() + "/..");
  }
  const bool has_turn = memory < kSmallTask || turn_.valid();
  const Nanos now = job_.clock.Monotonic();
  waits_since_ = waits_since_.value_or(now);
  if (!has_turn && !is_urgent_ && now - *waits_since_ < kLongestWait) {
    return false;
  }
  waits_since_.reset();
  snapshots_ = has_turn ? kSaveTurns : kCountless;
  return true;
}

UniqueFd TaskSaves::LockPrograms(const checkpoint::Manifest& about) {
  constexpr int kMaxPauses = 200;
  UniqueFd parent =
      Open(about.temporary_directory() + "/..", O_RDONLY | O_DIRECTORY)
          .value_or(UniqueFd());
  for (int i = 0;
       i < kMaxPauses && ::flock(parent.get(), LOCK_EX | LOCK_NB) != 0 &&
       errno == EWOULDBLOCK;
       ++i) {
    std::this_thread::sleep_for(kRetryPause);
  }
  return parent;
}

void TaskSaves::AwaitUnlocked(Nanos patience) {
  constexpr std::chrono::milliseconds kPause{2};
  const Nanos end = job_.clock.Monotonic() + patience;
  for (;;) {
    was_unlocked_ = !checkpoint::LocksSharedFile(
        checkpoint::TreeBelow(HostPid{job_.main}), job_.options.task->state);
    if (was_unlocked_ || job_.clock.Monotonic() > end) {
      return;
    }
    PollSharedTracer();
    std::this_thread::sleep_for(kPause);
  }
}

Result<checkpoint::StoppedStreams> TaskSaves::OnOffsets(
    std::string_view bytes) {
  if (bytes.size() != sizeof offsets_) {
    return Fail(ErrorCode::kProtocol, "malformed stream offsets");
  }
  std::memcpy(offsets_.data(), bytes.data(), bytes.size());
  checkpoint::StoppedStreams stopped;
  stopped.streams.keys = job_.options.task->stream_keys;
  return stopped;
}

Status TaskSaves::OnFrozen(checkpoint::Manifest& manifest) {
  frozen_ = checkpoint::TreeBelow(HostPid{job_.main});
  std::erase_if(frozen_, HasExited);
  checkpoint::TaskState& task = *manifest.mutable_task();
  *task.mutable_real_directories() = state_.real_directories();
  for (std::string& path : checkpoint::NodeEntries::OfTask().Mounted()) {
    task.add_real_directories(std::move(path));
  }
  if (was_unlocked_ && failures_ + 1 < kMaxAttemptsBetweenLocks &&
      checkpoint::LocksSharedFile(frozen_, task)) {
    return FailErrno(EDEADLK, "it has taken another lock");
  }
  task.mutable_stream_offsets()->Assign(offsets_.begin(), offsets_.end());
  frozen_at_ = obstacles_->RunTime();
  task.set_run_time(frozen_at_.count());
  NoteLocalFiles(manifest);
  SSI_TRY(checkpoint::FlushJobFiles(frozen_, manifest));
  return checkpoint::SaveLockedFiles(frozen_, task);
}

void TaskSaves::NoteLocalFiles(checkpoint::Manifest& manifest) {
  const auto first_at_risk = [this] {
    for (const checkpoint::JobFile& file : state_.local_files()) {
      if (checkpoint::StatRegularFile(file.path()) &&
          checkpoint::IsOnOtherLocalDisk(file.path())) {
        return file.path();
      }
    }
    return std::string();
  };
  const bool has_warned = !first_at_risk().empty();
  constexpr std::chrono::seconds kTimestampLag{1};
  checkpoint::UpdateLocalFiles(undo_log_.TakeWrittenPaths(),
                               (job_.started_real - kTimestampLag).count(),
                               state_);
  *manifest.mutable_task()->mutable_local_files() = state_.local_files();
  if (const std::string path = has_warned ? "" : first_at_risk();
      !path.empty()) {
    spdlog::warn(
        "it has written {} on its node's own disk, and cannot resume without "
        "its files there; use $TMPDIR, which is saved",
        path);
  }
}

Status TaskSaves::OnDumped(checkpoint::TakenCheckpoint& taken) const {
  checkpoint::Manifest& manifest = taken.manifest;
  if (std::ranges::contains(manifest.files(), checkpoint::JobFile::LEFT_OUT,
                            &checkpoint::JobFile::copy)) {
    return Fail(ErrorCode::kInvalid,
                "its files in /tmp, /var/tmp and /dev/shm exceed {}: raise or "
                "omit --save-limit",
                FormatSize(job_.options.saving.save_limit()));
  }
  manifest.clear_chosen_cpus();  // it resumes on those that it is granted then
  for (const checkpoint::OpenPath& open : manifest.open_paths()) {
    if (S_ISREG(open.mode())) {
      taken.written_directories.push_back(DirectoryOf(open.path()));
    }
  }
  return {};
}

bool TaskSaves::ShouldRetry(const Status& outcome) {
  const bool retries = !outcome &&
                       outcome.error().code != ErrorCode::kInvalid &&
                       ++failures_ < (outcome.error().sys_errno == EDEADLK
                                          ? kMaxAttemptsBetweenLocks
                                          : kMaxSaveAttempts);
  if (!retries) {
    failures_ = 0;
  }
  return retries;
}

void TaskSaves::OnOutcome(const Status& outcome) {
  outcome ? obstacles_->OnSaved(frozen_at_)
          : obstacles_->OnFailed(outcome.error());
}

void TaskSaves::OnPeriodicFailure(const Error& error) const {
  job_.front->SendText(FrontMessage::Kind::kUnsavable, error.message);
}

}  // namespace ssi
