// Tells what the checkpoint directory of a direct task holds. The task's relay,
// its host and its batch all decide by this.
#ifndef SSI_CHECKPOINT_RESTART_SAVED_TASK_H_
#define SSI_CHECKPOINT_RESTART_SAVED_TASK_H_

#include <cstdint>
#include <string>

#include "base/result.h"

namespace ssi {

enum class SavedTask : std::uint8_t {
  kNothing,
  kVoid,  // its checkpoints count as none (checkpoint/store/obstacle_note.h)
  // Only checkpoint zero. Without it, a new start would repeat no change to a
  // file in the first case, and might in the second.
  kHarmlessZero,
  kZero,
  kCheckpoint,
};

constexpr bool IsZero(SavedTask saved) {
  return saved == SavedTask::kHarmlessZero || saved == SavedTask::kZero;
}

// Whether it should outlast the batch, or a failure of the task.
constexpr bool IsWorthKeeping(SavedTask saved) {
  return saved == SavedTask::kZero || saved == SavedTask::kCheckpoint;
}

// The directory need not exist. NFS asks the server.
Result<SavedTask> InspectSavedTask(const std::string& directory);

}  // namespace ssi

#endif  // SSI_CHECKPOINT_RESTART_SAVED_TASK_H_
