// Collects a process's path resolution state from /proc at home: working
// directory, directory fds, umask and fds in use. HomeFiles sends it to a node
// that shares directories with home (fs/away/shared_paths.h).
#ifndef SSI_FS_HOME_PATH_STATE_H_
#define SSI_FS_HOME_PATH_STATE_H_

#include <optional>

#include "base/ids.h"
#include "fs/shared/shared_directories.h"
#include "proto/session.pb.h"

namespace ssi {

// Describes a directory that the process has just opened. Returns nullopt if
// the fd is not a directory within `directories`. Never blocks on a file
// server.
std::optional<wire::OpenDirectory> InspectOpenDirectory(
    HostPid pid, int fd, const SharedDirectories& directories);

// The result has no roots if resolution depends on state that cannot be sent,
// as when the process has its own root or shares its working directory. May
// block on a file server.
wire::Names DescribePathState(HostPid pid,
                              const SharedDirectories& directories);

// False if the user is root. May block on a file server.
bool IsOwnedByRoot(const std::string& path);

// Returns the fds in use, or an empty message if opens must not be deferred.
wire::TakenNumbers DescribeUsedFds(HostPid pid);

}  // namespace ssi

#endif  // SSI_FS_HOME_PATH_STATE_H_
