// Tells the user about features that a restarted job's former CPU had and this
// one lacks. Called by Generations when the job exits.
#ifndef SSI_JOB_RELAY_RESTART_CPU_H_
#define SSI_JOB_RELAY_RESTART_CPU_H_

#include <string>

#include "base/result.h"
#include "checkpoint/manifest.pb.h"
#include "job/front/front.h"

namespace ssi {

// Prints a message if the missing features in `settings` may have caused the
// job's `end`. `directory` holds its checkpoints.
void ExplainCpuFault(const FrontMessage& end,
                     const checkpoint::Settings& settings,
                     const std::string& directory, const UniqueFd& front);

}  // namespace ssi

#endif  // SSI_JOB_RELAY_RESTART_CPU_H_
