// Edits CRIU's core-*.img and files.img before a restore. Called by RestoreJob
// and PreparedRestore.
#ifndef SSI_CHECKPOINT_CRIU_ADAPT_IMAGES_H_
#define SSI_CHECKPOINT_CRIU_ADAPT_IMAGES_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// Makes CRIU accept changes that a running program would not notice: different
// modes and sizes of open files, different supplementary groups, and a missing
// cgroup. `images` must be decompressed. `substitutes` maps paths of the job's
// files to the paths to open instead.
Status AdaptImages(const std::string& images, const Manifest& manifest,
                   const std::map<std::string, std::string>& substitutes);

// Returns the zombies whose exit status is 128 or more. CRIU drops that bit.
Result<std::vector<pid_t>> FindHighExitStatuses(const std::string& images);

using SignalMasks = std::map<HostPid, std::uint64_t>;  // by thread

// Makes CRIU restore every thread with `signals` blocked as well. Returns the
// original masks.
Result<SignalMasks> BlockSignalsInImages(const std::string& images,
                                         std::uint64_t signals);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_ADAPT_IMAGES_H_
