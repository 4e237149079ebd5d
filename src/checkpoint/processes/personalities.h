// Keeps each thread's personality(2), such as that of `setarch -R`, which CRIU
// does not restore. Called by PreparedDump and PreparedRestore, while the job
// is stopped.
#ifndef SSI_CHECKPOINT_PROCESSES_PERSONALITIES_H_
#define SSI_CHECKPOINT_PROCESSES_PERSONALITIES_H_

#include <string>

#include "base/ids.h"
#include "base/result.h"

namespace ssi::checkpoint {

// Adds them to the core-TID.img files that CRIU has written.
Status SavePersonalities(const std::string& images, HostPid process);

Status RestorePersonality(const std::string& images, HostPid thread);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_PERSONALITIES_H_
