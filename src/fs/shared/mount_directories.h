// `ssictl mount` as a shared directory: on node N, a guest reaches the files
// below MOUNT/N by their local paths.
#ifndef SSI_FS_SHARED_MOUNT_DIRECTORIES_H_
#define SSI_FS_SHARED_MOUNT_DIRECTORIES_H_

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/mounts.h"
#include "fs/shared/shared_directories.h"

namespace ssi {

// The source that a mount of the daemon at `control_socket` has in the mount
// table. Another cluster may have nodes of the same names.
std::string MountSourceOf(const std::string& control_socket);
// Returns where the first such mount is, or "".
std::string FindMountPoint(const Mounts& mounts, const std::string& source);

// At home. Returns nullopt if the mount does not answer within `limit`.
std::optional<SharedDirectory> InspectMount(const std::string& mount_point,
                                            std::chrono::milliseconds limit);

// The mounts that `node` offers to guests whose home has `mount_point`: the
// largest of its own disks and tmpfs mounts that this user can reach, with
// longer paths first. Those that `home` has under the same path are left out,
// because the mount shows links in their place.
SharedDirectories InspectLocalFileSystems(const std::string& mount_point,
                                          const std::string& node,
                                          std::chrono::milliseconds limit,
                                          const FileQuestion& home = {});
// At home: adds what that function needs to a question with a mount point.
FileQuestion WithOwnMounts(FileQuestion question);

// This file of the mount lists the inode numbers of its locked files. The
// kernel leaves their locks to the mount, so /proc does not show them.
inline constexpr std::string_view kLocksInMount = "/.ssi/locks";
// Returns an fd whose file is locked through a mount, by any process.
std::optional<int> FindFdLockedInMount(HostPid pid);

// Whether `path` is in home's mount, but not among the files of `node`.
bool IsOfOtherNode(const SharedDirectory& directory, const std::string& path,
                   std::string_view node);

}  // namespace ssi

#endif  // SSI_FS_SHARED_MOUNT_DIRECTORIES_H_
