// Finds the paths of another node that lead to the very same file on this one,
// as in a shared directory. The mount shows them as symbolic links: under a
// second device and inode number, cp(1) and mv(1) would destroy a file by
// putting it onto itself.
#ifndef SSI_FS_MOUNT_SAME_AT_HOME_H_
#define SSI_FS_MOUNT_SAME_AT_HOME_H_

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "base/mounts.h"
#include "base/unique_fd.h"
#include "fs/shared/file_origin.h"

namespace ssi::mfs {

// Returns the origin of all that is in and below `path`, which `fd` names. That
// is nothing if other file systems are mounted below it.
std::optional<FileOrigin> OriginOfTree(int fd, const std::string& path,
                                       const Mounts& mounts);

// Owner:   MountCalls.
// Threads: any.
class SameAtHome {
 public:
  SameAtHome();

  // Returns nullopt unless this node's `path` has that inode number, which
  // spares most lookups a second request.
  std::optional<FileOrigin> OriginIfNumbered(const std::string& path,
                                             std::uint64_t inode);

 private:
  std::shared_ptr<const Mounts> CurrentMounts();

  UniqueFd mount_table_;  // poll(2) reports its changes
  std::mutex mutex_;
  std::shared_ptr<const Mounts> mounts_;  // guarded by mutex_
};

}  // namespace ssi::mfs

#endif  // SSI_FS_MOUNT_SAME_AT_HOME_H_
