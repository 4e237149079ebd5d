// Locates and locks a job's checkpoint directory before the job starts or
// restarts. Called by Generations.
#ifndef SSI_JOB_RELAY_LOCK_CHECKPOINTS_H_
#define SSI_JOB_RELAY_LOCK_CHECKPOINTS_H_

#include <optional>

#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/checkpoint_options.h"
#include "checkpoint/store/job_lock.h"

namespace ssi {

// Replaces `wanted.directory` with the directory that holds the checkpoints.
// Returns nullopt if the job has none. Warnings go to `front`.
Result<std::optional<checkpoint::JobLock>> LockCheckpoints(
    CheckpointOptions& wanted, const UniqueFd& front);

}  // namespace ssi

#endif  // SSI_JOB_RELAY_LOCK_CHECKPOINTS_H_
