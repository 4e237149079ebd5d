#ifndef SSI_CHECKPOINT_SPACE_GRAFT_H_
#define SSI_CHECKPOINT_SPACE_GRAFT_H_

#include <string>
#include <vector>

#include "base/result.h"

namespace ssi::checkpoint {

// Makes a directory appear, for a job alone, under a path that the user cannot
// create. The nearest existing ancestor is covered by a tmpfs, into which its
// entries and the directory are bind-mounted.
struct Graft {
  std::string path;     // as the job sees it
  std::string source;   // the real directory
  std::string staging;  // any directory, which is covered for a moment
  // Paths that stay visible even if the ancestor cannot be listed.
  std::vector<std::string> needed;
};

// In a mount namespace that the caller has just made.
Status MountGraft(const Graft& graft);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SPACE_GRAFT_H_
