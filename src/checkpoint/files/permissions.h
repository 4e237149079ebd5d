// A file's group and access control lists, as they are outside of the job's
// user namespace. A mode means something else without them: under an ACL its
// group bits are the mask (acl(5)). So whoever makes a file anew restores all
// three together.
#ifndef SSI_CHECKPOINT_FILES_PERMISSIONS_H_
#define SSI_CHECKPOINT_FILES_PERMISSIONS_H_

#include <sys/types.h>

#include <string>

#include "base/result.h"
#include "fs/shared/xattrs.h"

namespace ssi::checkpoint {

struct Permissions {
  mode_t mode = 0;  // st_mode
  gid_t group = 0;
  Xattrs xattrs{};  // among them its ACLs
};

// `seen` is what stat(2) has reported for `path`.
gid_t RealGroupOf(const std::string& path, gid_t seen);
Xattrs ReadRealXattrs(const std::string& path);

// Whether this user could give `wanted` to a new file in `directory`.
bool CanRestorePermissions(const Permissions& wanted,
                           const std::string& directory);
// After an error, only the owner has access.
Status RestorePermissions(const std::string& path, const Permissions& wanted);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_PERMISSIONS_H_
