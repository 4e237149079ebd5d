// Truncates an output file to its size at the checkpoint if nobody but the job
// has written to it since. Used by OutputFiles.
#ifndef SSI_JOB_RELAY_OUTPUTS_OUTPUT_TAIL_H_
#define SSI_JOB_RELAY_OUTPUTS_OUTPUT_TAIL_H_

#include <cstdint>
#include <functional>
#include <string>

#include "base/result.h"
#include "checkpoint/files/rollback_backup.h"
#include "checkpoint/undo/log/extents.h"

namespace ssi {

// What follows the first `from` bytes of a file.
struct OutputTail {
  std::string path;
  std::uint64_t from = 0;
  undo::Extents own;
  std::string remembered_messages;  // see own_messages.h
  // Messages may then be another ssirun's, and are appended again. Otherwise
  // they are the job's, as are the holes that it has seeked over.
  bool may_be_shared = false;
};

enum class TailOutcome { kNothingToRemove, kTruncated, kShared };

// Copies the tail to `aside` first. Calls `on_truncated` right after the
// truncation, which is on disk on return.
Result<TailOutcome> TruncateOwnTail(const OutputTail& tail,
                                    checkpoint::RollbackBackup& aside,
                                    const std::function<void()>& on_truncated);

}  // namespace ssi

#endif  // SSI_JOB_RELAY_OUTPUTS_OUTPUT_TAIL_H_
