#ifndef SSI_CHECKPOINT_PROCESSES_RESOURCE_LIMITS_H_
#define SSI_CHECKPOINT_PROCESSES_RESOURCE_LIMITS_H_

#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// The resource limits of a saved job. CRIU restores them in order, and silently
// drops all from the first one on whose hard limit is lower at the restart.

void SaveLimits(std::span<const HostPid> processes, Manifest& manifest);
// The limits that the job has raised to more than this login allows, in words.
std::vector<std::string> UnmetLimits(const Manifest& manifest);
// The same for limits where the job has taken whatever the maximum was.
std::vector<std::string> LimitWarnings(const Manifest& manifest);
// Gives the restored processes as much of each as this login allows.
Status RestoreLimits(const Manifest& manifest);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_RESOURCE_LIMITS_H_
