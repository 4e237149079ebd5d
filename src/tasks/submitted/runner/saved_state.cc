#include "tasks/submitted/runner/saved_state.h"

#include <unistd.h>

#include "base/files.h"
#include "base/paths.h"
#include "tasks/batch/ended_run.h"
#include "tasks/named_paths.h"
#include "tasks/runs/failed_checkpoints.h"
#include "tasks/runs/resume_tries.h"

namespace ssi::queue {

SavedState::SavedState(OwnElement& own)
    : own_(own),
      id_(own.position() + 1),
      directory_(own.record().CheckpointDirectory(own.index())),
      run_(own.state().run_directory()) {}

Status SavedState::Open() {
  SSI_TRY(MakePrivateDir(directory_));
  tasks::RefreshPath(directory_);
  if (::access(Script().c_str(), F_OK) != 0) {
    SSI_ASSIGN(const std::string script,
               ReadFile(own_.record().Script(), SIZE_MAX));
    SSI_TRY(WriteFileAtomically(Script(), script, 0700));
  }
  if (::access(run_.path().c_str(), F_OK) != 0 && errno == ENOENT) {
    SSI_ASSIGN(run_, tasks::RunDirectory::Choose(directory_, ""));
    SSI_TRY(SetRunDirectory(run_.path()));
    SSI_TRY(MakeMissingDirectories(run_.path()));
  }
  SSI_TRY(CheckTrusted(run_.path()));
  ::unlink((run_.path() + "/" + batch::kEndedName).c_str());
  tasks::RefreshPath(run_.Checkpoints(id_));
  return MakeMissingDirectories(run_.Saved());
}

std::string SavedState::PrepareStart() {
  const ElementRecord& state = own_.state();
  const bool from_checkpoint =
      state.retry_mode() == "from-checkpoint" || state.resumes();
  tasks::FailedCheckpoints failed(run_);
  failed.Load();
  if (const auto revived = failed.OnAttempt(id_, from_checkpoint); !revived) {
    return revived.error().message;
  }
  (void)record_.TakeVoid(id_);
  record_.OnAttempt(id_, state.attempt(), from_checkpoint);
  if (from_checkpoint && state.runs() == 0 &&
      CheckpointStateOf(id_) == batch::CheckpointState::kNone) {
    Warn("it has no checkpoint, and starts from the beginning");
  }
  if (record_.IsLost(id_)) {
    return StartOver() ? "" : record_.WhyLost();
  }
  return own_.was_lost() && state.runs() > 0
             ? OnInterrupted(own_.last_node(), "its run has fallen silent")
             : WhyNotRunAgain(own_.last_node());
}

void SavedState::Describe(TaskRelay::Spec& spec) const {
  using enum TaskRelay::StartOver;
  const ElementRecord& state = own_.state();
  spec.checkpoints.directory = run_.Checkpoints(id_);
  spec.empties_logs =
      spec.empties_logs || (state.runs() > 0 && !own_.job().appends());
  spec.checkpoints.restart.reset();
  if (state.retry_mode() == "as-is" && state.runs() == 0) {
    spec.checkpoints.restart = ChangedFiles::kRollBackSome;
  }
  spec.start_over = must_start_over_                               ? kNow
                    : state.starts_over() >= tasks::kMaxStartsOver ? kNever
                                                                   : kIfSafe;
}

bool SavedState::StartOver() {
  if (must_start_over_ || (!own_.job().may_start_over() &&
                           own_.state().retry_mode() != "start-over")) {
    return false;
  }
  must_start_over_ = true;
  record_.Forget(id_);
  Warn("it starts again from the beginning (--start-over)");
  return true;
}

bool SavedState::OnStarted(const TaskRelay& relay) {
  ElementRecord& state = own_.state();
  const bool is_repeat =
      relay.HasStartedOver() || (relay.HasCheckpointZero() && state.runs() > 0);
  if (relay.HasCheckpointZero()) {
    record_.OnSaved(id_);
  } else if (relay.HasStartedOver()) {
    record_.Forget(id_);
  }
  must_start_over_ = false;
  state.set_runs(state.runs() + 1);
  state.set_starts_over(state.starts_over() + (relay.HasStartedOver() ? 1 : 0));
  return is_repeat;
}

std::string SavedState::OnInterrupted(const std::string& node,
                                      const std::string& reason) {
  const SavedTask saved = record_.OnInterrupted(id_);
  std::string refusal = WhyNotRunAgain(node);
  if (refusal.empty()) {
    Warn(fmt::format("interrupted on {} ({}); it {}", node, reason,
                     tasks::DescribeNextStart(saved == SavedTask::kCheckpoint,
                                              IsZero(saved))));
  }
  return refusal;
}

std::string SavedState::WhyNotRunAgain(const std::string& node) const {
  return own_.job().runs_once() && own_.state().runs() > 0 &&
                 Inspect() != SavedTask::kCheckpoint
             ? fmt::format(
                   "it was interrupted{} without a checkpoint, and has "
                   "--no-requeue, as given or as the site's default",
                   node.empty() ? "" : " on " + node)
             : "";
}

void SavedState::OnEnded(tasks::TaskEvent end) {
  end.mutable_id()->set_task(id_);
  end.set_has_saved_state(true);
  run_.Dispose(end);
  record_.OnEnded(end, /*is_unsaved=*/false);
  record_.Close(/*keeps_zeros=*/true);
  record_.TellOfFailed();
  ::unlink(Script().c_str());
  ::rmdir(directory_.c_str());
}

bool SavedState::DiscardIfWorthless() {
  if (run_.path().empty()) {
    return true;
  }
  if (IsWorthKeeping(Inspect()) || record_.IsLost(id_) ||
      ::access(run_.Failed(id_).c_str(), F_OK) == 0) {
    return false;
  }
  run_.Discard(id_);
  record_.Forget(id_);
  return true;
}

// If in doubt, a checkpoint.
SavedTask SavedState::Inspect() const {
  return InspectSavedTask(run_.Checkpoints(id_))
      .value_or(SavedTask::kCheckpoint);
}

void SavedState::Warn(const std::string& text) {
  Say(fmt::format("job {}: {}", own_.element().name().Text(), text));
}

// A new directory must be on record before it gets a checkpoint.
Status SavedState::SetRunDirectory(const std::string& path) {
  own_.state().set_run_directory(path);
  return path.empty() ? Status() : own_.Commit();
}

batch::CheckpointState SavedState::CheckpointStateOf(
    std::uint64_t /*id*/) const {
  return static_cast<batch::CheckpointState>(own_.state().checkpoint_state());
}

void SavedState::SetCheckpointState(std::uint64_t /*id*/,
                                    batch::CheckpointState state) {
  own_.state().set_checkpoint_state(std::to_underlying(state));
}

}  // namespace ssi::queue
