// Reads and verifies the segments that follow a checkpoint.
#ifndef SSI_CHECKPOINT_UNDO_ROLLBACK_READ_HISTORY_H_
#define SSI_CHECKPOINT_UNDO_ROLLBACK_READ_HISTORY_H_

#include <memory>

#include "checkpoint/undo/rollback/history.h"

namespace ssi::undo {

// Maps a path that the job has used to the one that this process must use.
using RealPath = std::function<std::string(const std::string&)>;

// Fails, naming the cause, if a segment is incomplete, torn or damaged.
Result<std::unique_ptr<History>> ReadHistory(const Chain& chain,
                                             const RealPath& real_path);

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_ROLLBACK_READ_HISTORY_H_
