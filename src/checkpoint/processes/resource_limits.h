// Saves, checks and restores a job's resource limits with prlimit(2). Called by
// checkpoint.cc, restart.cc and the relay.
#ifndef SSI_CHECKPOINT_PROCESSES_RESOURCE_LIMITS_H_
#define SSI_CHECKPOINT_PROCESSES_RESOURCE_LIMITS_H_

#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// CRIU restores limits too, but silently stops at the first one whose hard
// limit is lower at the restart.

void SaveLimits(std::span<const HostPid> processes, Manifest& manifest);
// Describes the limits that the job has raised above this login's hard limits.
std::vector<std::string> UnmetLimits(const Manifest& manifest);
// Likewise for the limits that the job has simply raised to the maximum.
std::vector<std::string> LimitWarnings(const Manifest& manifest);
// Gives the restored processes as much of each as this login allows.
Status RestoreLimits(const Manifest& manifest);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_RESOURCE_LIMITS_H_
