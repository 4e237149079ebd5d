#ifndef SSI_CHECKPOINT_CRIU_ADAPT_IMAGES_H_
#define SSI_CHECKPOINT_CRIU_ADAPT_IMAGES_H_

#include <map>
#include <string>

#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// Edits the unpacked images of a restart, so that criu accepts what a running
// program would not have minded: other permissions and sizes of open files,
// other supplementary groups, and a control group that is gone. `substitutes`
// maps paths of the job's files to those that are opened in their place.
Status AdaptImages(const std::string& images, const Manifest& manifest,
                   const std::map<std::string, std::string>& substitutes);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_ADAPT_IMAGES_H_
