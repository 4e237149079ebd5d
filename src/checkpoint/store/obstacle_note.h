// The file `ssi-obstacle` among a direct task's checkpoints. It says that a
// lasting obstacle has kept the task from being saved since its newest
// checkpoint. The first line has the checkpoint's number, and 1 if it was early
// or else 0; the rest is the reason.
#ifndef SSI_CHECKPOINT_STORE_OBSTACLE_NOTE_H_
#define SSI_CHECKPOINT_STORE_OBSTACLE_NOTE_H_

#include <optional>
#include <string>

#include "base/result.h"

namespace ssi::checkpoint {

struct ObstacleNote {
  // Returns nullopt if there is none, or if a later checkpoint exists.
  static std::optional<ObstacleNote> Read(const std::string& store);
  static void Remove(const std::string& store);
  [[nodiscard]] Status Write(const std::string& store) const;

  unsigned checkpoint = 0;
  // The checkpoint is from the task's first minute. A rollback would take back
  // nearly all that the task has delivered, so it counts as none.
  bool is_early = false;
  std::string reason;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STORE_OBSTACLE_NOTE_H_
