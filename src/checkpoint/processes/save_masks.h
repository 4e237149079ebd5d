// Lets a restored job run on a CPU with more registers than the one on which it
// was saved (process/cpu/linker_save_mask.h). Used by src/checkpoint/restart.
#ifndef SSI_CHECKPOINT_PROCESSES_SAVE_MASKS_H_
#define SSI_CHECKPOINT_PROCESSES_SAVE_MASKS_H_

#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// Reads the images of the checkpoint in `directory`. Returns a description of
// a program that cannot be protected, or "".
Result<std::string> FindUnprotectedProgram(const std::string& directory,
                                           const Manifest& manifest);

// Patches the stopped processes below `root`. Returns the name of one in which
// the masks were not found, or "".
Result<std::string> NarrowSaveMasksOfJob(HostPid root,
                                         const Manifest& manifest);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_SAVE_MASKS_H_
