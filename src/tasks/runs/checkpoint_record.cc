#include "tasks/runs/checkpoint_record.h"

#include <algorithm>

#include "base/files.h"
#include "base/path_names.h"
#include "base/shell_quote.h"
#include "base/wording.h"
#include "tasks/batch/ended_run.h"
#include "tasks/messages.h"

namespace ssi::tasks {

using batch::CheckpointState;

void CheckpointRecord::Set(std::uint64_t task, CheckpointState state) {
  if (client_.CheckpointStateOf(task) != state) {
    client_.SetCheckpointState(task, state);
  }
}

SavedTask CheckpointRecord::Inspect(std::uint64_t task) const {
  return InspectSavedTask(run_.Checkpoints(task))
      .value_or(SavedTask::kCheckpoint);
}

bool CheckpointRecord::TakeVoid(std::uint64_t task) {
  if (client_.CheckpointStateOf(task) != CheckpointState::kVoid) {
    return false;
  }
  Forget(task);
  return Inspect(task) == SavedTask::kNothing;
}

// One that is wanted and gone stays set aside, so that --resume starts afresh.
// Release 0.8 has recorded none.
void CheckpointRecord::OnAttempt(std::uint64_t task, std::uint32_t attempt,
                                 bool from_checkpoint) {
  if (attempt == 0 ||
      client_.CheckpointStateOf(task) == CheckpointState::kSaved) {
    return;
  }
  if (const auto saved = InspectSavedTask(run_.Checkpoints(task));
      saved && IsWorthKeeping(*saved)) {
    Set(task, CheckpointState::kSaved);
  } else if (!from_checkpoint) {
    Forget(task);
  }
}

bool CheckpointRecord::IsLost(std::uint64_t task) const {
  return client_.CheckpointStateOf(task) != CheckpointState::kNone &&
         Inspect(task) == SavedTask::kNothing;
}

std::string CheckpointRecord::WhyLost() const {
  return fmt::format(
      "it cannot resume: its checkpoints are gone from {}, as after a purge. "
      "To "
      "begin again over its old files, {}",
      DirectoryOf(run_.path()), AdviceFor(Remedy::kStartOver));
}

SavedTask CheckpointRecord::OnInterrupted(std::uint64_t task) {
  const SavedTask saved = Inspect(task);
  if (saved == SavedTask::kVoid) {
    Forget(task);
  } else if (IsZero(saved)) {
    OnSaved(task);
  }
  return saved;
}

bool CheckpointRecord::IsUnsaved(std::uint64_t task, bool was_refused) const {
  const SavedTask saved = Inspect(task);
  return saved == SavedTask::kVoid ||
         (saved == SavedTask::kNothing && was_refused &&
          client_.CheckpointStateOf(task) == CheckpointState::kNone);
}

void CheckpointRecord::OnEnded(const TaskEvent& end, bool is_unsaved) {
  const std::uint64_t id = end.id().task();
  if (is_unsaved) {
    Set(id, CheckpointState::kVoid);
    return;
  }
  if (client_.CheckpointStateOf(id) == CheckpointState::kNone) {
    return;
  }
  const bool was_disposed_of =
      end.has_saved_state() && DisposalAfter(end) != Disposal::kResume;
  if (was_disposed_of) {
    const bool is_kept =
        DisposalAfter(end) == Disposal::kSetAside &&
        InspectSavedTask(run_.Failed(id)) != SavedTask::kNothing;
    Set(id, is_kept ? CheckpointState::kSetAside : CheckpointState::kNone);
  } else if (DisposalAfter(end) == Disposal::kRemove) {
    Forget(id);
  } else {
    ForgetIfWorthless(id);
  }
}

void CheckpointRecord::ForgetIfWorthless(std::uint64_t task) {
  if (client_.CheckpointStateOf(task) == CheckpointState::kNone) {
    return;
  }
  if (const SavedTask saved = Inspect(task);
      saved != SavedTask::kNothing && !IsWorthKeeping(saved)) {
    Forget(task);
  }
}

// `zeros` tasks have been interrupted with only checkpoint zero.
void CheckpointRecord::Remove(std::size_t zeros) {
  const bool has_checkpoints = run_.Remove(zeros > 0);
  if (zeros > 0) {
    client_.Say(
        fmt::format("{} changed files: {} to undo that before a new start",
                    zeros == 1 ? "1 unfinished task has"
                               : fmt::format("{} unfinished tasks have", zeros),
                    AdviceFor(Remedy::kResume)));
  }
  if (std::ranges::any_of(
          NamesIn(run_.Saved()).value_or(std::vector<std::string>()),
          batch::IsDisplacedData)) {
    client_.Say(
        fmt::format("the files that rollbacks have replaced are in {}; "
                    "remove it if you do not need them",
                    has_checkpoints ? run_.Saved() : run_.path()));
  }
  if (!has_checkpoints) {
    (void)client_.SetRunDirectory("");
  }
}

void CheckpointRecord::Close(bool keeps_zeros) {
  const auto saved = run_.CountSaved();
  if (!saved) {
    client_.Say(saved.error().message);
  } else if (saved->checkpoints > 0) {
    const std::size_t count = saved->checkpoints + saved->zeros;
    client_.Say(fmt::format(
        "{} saved in {}: {} to go on from there",
        count == 1 ? "1 task is" : fmt::format("{} tasks are", count),
        run_.path(), AdviceFor(Remedy::kResume)));
  } else {
    Remove(keeps_zeros ? saved->zeros : 0);
  }
}

void CheckpointRecord::TellOfFailed() {
  if (const auto failed = NamesIn(run_.Failed()); failed && !failed->empty()) {
    client_.Say(fmt::format(
        "the last checkpoint of {} is kept ({}): {} to go on from there, or {} "
        "to start afresh; `ssictl clean {}` frees the space",
        failed->size() == 1 ? "1 failed task"
                            : fmt::format("{} failed tasks", failed->size()),
        FormatSize(DiskUsageOf(run_.Failed())),
        AdviceFor(Remedy::kResumeFailed), AdviceFor(Remedy::kResume),
        ShellQuote(DirectoryOf(run_.path()))));
  }
}

const char* DescribeNextStart(bool has_checkpoint, bool has_zero) {
  return has_checkpoint ? "goes on from its last checkpoint"
         : has_zero     ? "starts again, with its changes to files undone"
                        : "starts again";
}

}  // namespace ssi::tasks
