// Restores a job's orphans as orphans. CRIU handles a single process tree, so
// it saves them as children of the first process (proc_overlay.h), where
// wait(2) would find them. A zombie that is added to the images forks them
// instead. Called by TakeCheckpoint and RestoreJob.
#ifndef SSI_CHECKPOINT_CRIU_ORPHANS_H_
#define SSI_CHECKPOINT_CRIU_ORPHANS_H_

#include <optional>
#include <span>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// `tree` is the stopped job, its first process first.
void SaveOrphans(std::span<const HostPid> tree, Manifest& manifest);

// Returns the pid of the zombie, if the job needs one.
Result<std::optional<HostPid>> AddParentOfOrphans(const std::string& images,
                                                  const Manifest& manifest);

// Makes the restored and stopped `root` reap that zombie.
Status ReapParentOfOrphans(HostPid root, HostPid zombie);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_ORPHANS_H_
