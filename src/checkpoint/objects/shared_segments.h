// Saves and restores System V shared memory. CRIU cannot do that without
// privileges, so the segments are detached while it runs.
#ifndef SSI_CHECKPOINT_OBJECTS_SHARED_SEGMENTS_H_
#define SSI_CHECKPOINT_OBJECTS_SHARED_SEGMENTS_H_

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// Attaches a job's segments to this process, which keeps the removed ones
// alive. Call AttachSegments() before it is destroyed.
class HeldSegments {
 public:
  // Adds the segments of the stopped job to the manifest and the image
  // directory, and replaces its attachments by placeholders. After an error
  // too, the manifest has those that are to be attached again.
  Status Detach(std::span<const HostPid> processes, const std::string& images,
                Manifest& manifest);
  // Call before CRIU is started. If there are any, this process enters a new
  // IPC namespace, in which their ids are free.
  Status Recreate(const Manifest& manifest, const std::string& images);

 private:
  std::vector<std::shared_ptr<void>> held_;
};

Status AttachSegments(const Manifest& manifest);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_OBJECTS_SHARED_SEGMENTS_H_
