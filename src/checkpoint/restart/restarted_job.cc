#include "checkpoint/restart/restarted_job.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <iterator>

#include "base/files.h"
#include "base/shell_quote.h"
#include "base/this_machine.h"
#include "base/wording.h"
#include "checkpoint/files/job_files.h"
#include "checkpoint/processes/save_masks.h"
#include "checkpoint/restart.h"
#include "checkpoint/restart/file_plan.h"
#include "checkpoint/restart/scratch.h"
#include "checkpoint/space/fork_into.h"
#include "checkpoint/space/namespace_criu_launcher.h"
#include "checkpoint/store/layout.h"
#include "checkpoint/streams/saved_streams.h"
#include "checkpoint/undo/log/segments.h"
#include "fs/shared/file_stat.h"

namespace ssi {

namespace {

using checkpoint::Manifest;
using checkpoint::Store;

checkpoint::JobLockHolder ThisLockHolder() {
  return {HostName(), ::getppid(), ::time(nullptr)};  // the front end
}

}  // namespace

Result<checkpoint::JobLock> LockForNewJob(const std::string& directory,
                                          const LeaseKeeper::Hooks& hooks) {
  SSI_ASSIGN(auto store, Store::OpenToWrite(directory));
  SSI_ASSIGN(auto copy,
             checkpoint::JobLock::Lock(directory, ThisLockHolder(), hooks));
  SSI_ASSIGN(auto numbers, store.Numbers());
  if (!numbers.empty() && checkpoint::IsJobFinished(directory)) {
    SSI_TRY(store.Prune(0));
  } else if (!numbers.empty()) {
    return Fail(
        ErrorCode::kInvalid,
        "{} has checkpoints of another job. `ssirun --restart {} --rollback` "
        "resumes that job; a new job needs its own directory",
        directory, ShellQuote(directory));
  }
  SSI_TRY(undo::Segments(directory).RemoveAll());
  checkpoint::MarkJobUnfinished(directory);
  return copy;
}

Result<checkpoint::JobLock> LockForRestart(const std::string& directory,
                                           const LeaseKeeper::Hooks& hooks) {
  SSI_TRY(Store::OpenToRead(directory));  // requires a checkpoint
  return checkpoint::JobLock::Lock(directory, ThisLockHolder(), hooks);
}

Result<JobDirectory> RestartedJob::MakeTemporaryDirectory() const {
  return manifest_.temporary_directory().empty()
             ? JobDirectory::Make()
             : JobDirectory::MakeAgain(manifest_.temporary_directory());
}

Status RestartedJob::SettleFiles() const {
  const checkpoint::OtherWriters none;
  SSI_ASSIGN(const FilePlan plan,
             AsResult(PlanFiles(store_, manifest_, ChangedFiles::kAsIs, none)));
  return ApplyFilePlan(plan, store_, number_, manifest_, none,
                       [](const auto&) {});
}

void RestartedJob::UseScratch(const checkpoint::Graft& scratch) {
  inside_ = std::exchange(manifest_, WithRealPaths(manifest_, scratch));
}

std::vector<std::string> RestartedJob::Command() const {
  if (manifest_.command().empty()) {
    return {"the job"};  // for messages
  }
  return {manifest_.command().begin(), manifest_.command().end()};
}

checkpoint::ClockTimes RestartedJob::Clocks() const {
  using std::chrono::nanoseconds;
  return {nanoseconds(manifest_.clocks().monotonic()),
          nanoseconds(manifest_.clocks().boottime())};
}

Status RestartedJob::EnterWorkingDirectory() const {
  if (!manifest_.working_directory().empty() &&
      ::chdir(manifest_.working_directory().c_str()) != 0) {
    return FailErrno(errno, "the job's working directory {}",
                     manifest_.working_directory());
  }
  return {};
}

Status RestartedJob::GiveInput(checkpoint::Streams& streams) const {
  if (manifest_.input_ended() && manifest_.pipe_input().size() > 0) {
    SSI_TRY(streams.DrainInput());
  }
  if (NeedsSavedInput(manifest_)) {
    streams.BeginInputWith(manifest_.unread_input(), manifest_.input_ended());
  }
  return {};
}

// If the key lacks its first character, CRIU uses the inherited fd itself, with
// its offset. With the full key, CRIU reopens the file for each open file
// description that the job had.
Result<std::string> RestartedJob::KeyFor(const checkpoint::Stream& stream,
                                         int now) const {
  if (!checkpoint::IsFile(stream)) {
    return stream.key();
  }
  const bool is_file = checkpoint::Streams::IsFile(now);
  if (stream.open_twice() && stream.fd() == STDIN_FILENO && !is_file) {
    return Fail(ErrorCode::kUnsupported,
                "the job has its input {} open twice, but here it is not a "
                "regular file",
                stream.path());
  }
  return stream.key().substr(stream.open_twice() && is_file ? 0 : 1);
}

std::optional<ResumedUndoLog> RestartedJob::UndoLog() const {
  if (!undo_state_ && !manifest_.has_undo()) {
    return std::nullopt;
  }
  Manifest now = inside_.value_or(manifest_);
  // A restart may redirect the streams to other files.
  for (checkpoint::Stream& stream : *now.mutable_streams()) {
    if (undo_state_) {
      stream.set_path(TargetOf(fmt::format("/proc/self/fd/{}", stream.fd())));
    }
  }
  return ResumedUndoLog{undo_state_.value_or(manifest_.undo()), std::move(now),
                        store_.PathOf(number_)};
}

Status RestartedJob::AdaptToCpu(HostPid root) const {
  if (save_masks_ == SaveMaskAction::kLeave) {
    return {};
  }
  SSI_ASSIGN(const std::string unprotected,
             checkpoint::NarrowSaveMasksOfJob(root, manifest_));
  if (!unprotected.empty() && save_masks_ == SaveMaskAction::kNarrowAll) {
    return Fail(ErrorCode::kUnsupported,
                "the CPU here has more registers than the one the {} ran on, "
                "and the dynamic linker of {} cannot be adapted to that{}",
                JobWord(), unprotected, AdviceFor(Remedy::kAnyCpu));
  }
  return {};
}

Result<pid_t> RestartedJob::Restore(const std::string& criu) {
  if (inside_) {
    manifest_ = *std::exchange(inside_, std::nullopt);
    ::setenv("TMPDIR", manifest_.temporary_directory().c_str(), 1);
    SSI_TRY(EnterWorkingDirectory());
  }
  std::vector<UniqueFd> kept;
  std::vector<checkpoint::InheritedStream> streams;
  for (const auto& stream : manifest_.streams()) {
    // CRIU has its own fds 0, 1 and 2.
    SSI_ASSIGN(UniqueFd copy, Duplicate(stream.fd()));
    SSI_ASSIGN(std::string key, KeyFor(stream, copy.get()));
    streams.push_back({std::move(key), copy.get()});
    kept.push_back(std::move(copy));
  }
  checkpoint::NamespaceCriuLauncher place(criu);
  SSI_ASSIGN(HostPid root,
             RestoreJob(store_, number_, manifest_, place, streams));
  SSI_TRY(AdaptToCpu(root));
  // Otherwise new pids would start at 3, as in every other job's namespace.
  (void)checkpoint::ContinuePidsAfter(
      manifest_.numbers().empty() ? Raw(root)
                                  : std::ranges::max(manifest_.numbers()));
  return Raw(root);
}

}  // namespace ssi
