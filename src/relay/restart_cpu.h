// Tells the user about features that a restarted job's former CPU had and this
// one lacks. Called by Generations at the restart and when the job exits.
#ifndef SSI_RELAY_RESTART_CPU_H_
#define SSI_RELAY_RESTART_CPU_H_

#include <string>
#include <vector>

#include "base/result.h"
#include "checkpoint/manifest.pb.h"
#include "job/front/front.h"

namespace ssi {

// Fails if the job is not safe on this CPU. Otherwise records the missing
// features in `settings`, and returns the warnings for the user.
Result<std::vector<std::string>> AcceptThisCpu(
    const checkpoint::Manifest& manifest, checkpoint::Settings& settings);

// Prints a message if those features may have caused the job's `end`.
// `directory` holds its checkpoints.
void ExplainCpuFault(const FrontMessage& end,
                     const checkpoint::Settings& settings,
                     const std::string& directory, const UniqueFd& front);

}  // namespace ssi

#endif  // SSI_RELAY_RESTART_CPU_H_
