// Edits CRIU's core-*.img and files.img so that a restore tolerates harmless
// changes to the environment. Called by RestoreJob.
#ifndef SSI_CHECKPOINT_CRIU_ADAPT_IMAGES_H_
#define SSI_CHECKPOINT_CRIU_ADAPT_IMAGES_H_

#include <map>
#include <string>

#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// Makes CRIU accept changes that a running program would not notice: different
// modes and sizes of open files, different supplementary groups, and a missing
// cgroup. `images` must be decompressed. `substitutes` maps paths of the job's
// files to the paths to open instead.
Status AdaptImages(const std::string& images, const Manifest& manifest,
                   const std::map<std::string, std::string>& substitutes);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_ADAPT_IMAGES_H_
