// Resolves the argument of ssirun --restart: a job's checkpoint directory, or
// one checkpoint in it, as `ssictl checkpoint` prints it. Used by Generations
// and RestartedJob.
#ifndef SSI_CHECKPOINT_RESTART_RESTART_POINT_H_
#define SSI_CHECKPOINT_RESTART_RESTART_POINT_H_

#include <optional>
#include <string>

#include "base/result.h"

namespace ssi {

// A checkpoint that the user has chosen. It stands in for the newest one until
// the job is saved again.
struct NamedCheckpoint {
  unsigned number = 0;
  unsigned newest = 0;  // when it was chosen
};

struct RestartPoint {
  std::string directory;
  std::optional<NamedCheckpoint> named;
};

// `path` is absolute. Fails if it names a checkpoint that no longer exists.
// Changes nothing.
Result<RestartPoint> FindRestartPoint(const std::string& path);

}  // namespace ssi

#endif  // SSI_CHECKPOINT_RESTART_RESTART_POINT_H_
