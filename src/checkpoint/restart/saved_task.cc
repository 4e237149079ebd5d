#include "checkpoint/restart/saved_task.h"

#include <cerrno>

#include "base/path_names.h"
#include "checkpoint/store/checkpoint_zero.h"
#include "checkpoint/store/layout.h"
#include "checkpoint/store/obstacle_note.h"
#include "checkpoint/undo/log/change_note.h"
#include "checkpoint/undo/log/file_info.h"

namespace ssi {

Result<SavedTask> InspectSavedTask(const std::string& directory) {
  // These drop an NFS client's cached lookups.
  (void)undo::ReadInfo(DirectoryOf(directory));
  if (const auto info = undo::ReadInfo(directory);
      !info && info.error().sys_errno == ENOENT) {
    return SavedTask::kNothing;
  }
  SSI_ASSIGN(const auto numbers, checkpoint::CheckpointsIn(directory));
  if (numbers.empty() && !checkpoint::HasCheckpointZero(directory)) {
    return SavedTask::kNothing;
  }
  if (const auto obstacle = checkpoint::ObstacleNote::Read(directory);
      obstacle && obstacle->is_early) {
    return SavedTask::kVoid;
  }
  if (!numbers.empty()) {
    return SavedTask::kCheckpoint;
  }
  const auto changes = undo::ChangeNote::Read(directory);
  return changes && changes->level == undo::ChangeNote::Level::kHarmless
             ? SavedTask::kHarmlessZero
             : SavedTask::kZero;
}

}  // namespace ssi
