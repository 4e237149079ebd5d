// Whether checkpoints work on this machine, found by making one.
#ifndef SSI_CHECKPOINT_TRIAL_H_
#define SSI_CHECKPOINT_TRIAL_H_

#include <chrono>
#include <string>

#include "base/result.h"

namespace ssi::checkpoint {

// Saves a shell that waits for a line, by the program `criu` and all steps of a
// job's checkpoint, and kills it. Then makes it again in another space, where
// it must get the line and still know what it knew. Nothing is left of it.
//
// Threads: forks; to be called where there are no others.
// Errors:  say which of the two has failed; also where it is not over within
//          `limit`.
Status TryCheckpoint(const std::string& criu, std::chrono::milliseconds limit);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_TRIAL_H_
