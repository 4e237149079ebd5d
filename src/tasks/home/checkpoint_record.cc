#include "tasks/home/checkpoint_record.h"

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
void CheckpointRecord::OnAttempt(const batch::Task& task,
                                 bool from_checkpoint) {
  if (task.attempt == 0 ||
      client_.CheckpointStateOf(task.id) == CheckpointState::kSaved) {
    return;
  }
  if (const auto saved = InspectSavedTask(run_.Checkpoints(task.id));
      saved && IsWorthKeeping(*saved)) {
    Set(task.id, CheckpointState::kSaved);
  } else if (!from_checkpoint) {
    Forget(task.id);
  }
}

bool CheckpointRecord::IsLost(std::uint64_t task) const {
  return client_.CheckpointStateOf(task) != CheckpointState::kNone &&
         Inspect(task) == SavedTask::kNothing;
}

void CheckpointRecord::OnEvent(DirectTask& task, const TaskEvent& event) {
  const std::uint64_t id = task.task.id;
  if (event.is_from_zero() || event.kind() == TaskEvent::CHECKPOINTED) {
    Set(id, CheckpointState::kSaved);
  } else if (event.has_started_over()) {
    Forget(id);
  } else if (event.kind() == TaskEvent::INTERRUPTED) {
    const SavedTask saved = Inspect(id);
    task.has_zero = IsZero(saved);
    if (saved == SavedTask::kVoid) {
      task.has_checkpoint = false;
      task.progress.VoidCheckpoints();
      Forget(id);
    } else if (task.has_zero) {
      Set(id, CheckpointState::kSaved);
    }
  }
}

bool CheckpointRecord::IsUnsaved(const DirectTask& task) const {
  if (!task.has_run) {
    return false;
  }
  const SavedTask saved = Inspect(task.task.id);
  return saved == SavedTask::kVoid ||
         (saved == SavedTask::kNothing && !task.not_saved.empty() &&
          client_.CheckpointStateOf(task.task.id) == CheckpointState::kNone);
}

void CheckpointRecord::OnEnded(const DirectTask& task, const TaskEvent& end) {
  const std::uint64_t id = end.id().task();
  if (end.kind() == TaskEvent::CANCELLED && IsUnsaved(task)) {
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

}  // namespace ssi::tasks
