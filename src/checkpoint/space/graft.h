// Uses a tmpfs and bind mounts to show a job a directory under a path that the
// user cannot create. JobNamespaces applies it when the scratch directory of a
// restarted job is gone (checkpoint/restart/scratch.h).
#ifndef SSI_CHECKPOINT_SPACE_GRAFT_H_
#define SSI_CHECKPOINT_SPACE_GRAFT_H_

#include <string>
#include <vector>

#include "base/result.h"

namespace ssi::checkpoint {

// The nearest existing ancestor of `path` is covered by a tmpfs, into which its
// entries and `source` are bind-mounted.
struct Graft {
  std::string path;     // as the job sees it
  std::string source;   // the real directory
  std::string staging;  // any directory; a temporary mount point
  // Paths that stay visible even if the ancestor cannot be listed.
  std::vector<std::string> needed;
};

// Call in a newly created mount namespace.
Status MountGraft(const Graft& graft);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SPACE_GRAFT_H_
