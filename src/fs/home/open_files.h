// Inspects a process's open files through /proc/PID/fd and fdinfo, to find
// those that a remote node can open itself. Used by HomeFiles, by the cache and
// write-behind checks, and by `ssirun --explain`.
#ifndef SSI_FS_HOME_OPEN_FILES_H_
#define SSI_FS_HOME_OPEN_FILES_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "fs/shared/shared_directories.h"
#include "process/image.h"

namespace ssi {

// An open file that path, flags and offset describe completely. InspectOpenFile
// returns nullopt for any other fd, and never blocks on a file server.
struct OpenFile {
  SharedFile file;
  std::uint64_t mount = 0;
};
std::optional<OpenFile> InspectOpenFile(HostPid pid, int fd);

// Returns the file behind an fd if it is a device that every node has. Skips a
// read-only /dev/null, the standard input of most jobs, which is at EOF at
// once.
std::optional<SharedFile> InspectDevice(HostPid pid, int fd);
// Returns all such devices of a stopped process.
std::vector<SharedFile> FindDevices(HostPid pid);

// Returns the files of a stopped process that `look` accepts and whose open
// file descriptions no other process will use before this one exits. The
// `front` (ssirun) shares the process's initial fds, but uses only standard
// error.
std::vector<SharedFile> FindExclusiveFiles(
    HostPid pid, HostPid front,
    const std::function<std::optional<SharedFile>(int fd)>& look);
// The relay's part of that. Returns a line for each of the listed `fds` that is
// exclusive, with its number and SharedFile::awaited.
std::string DescribeFdSharing(HostPid pid, HostPid front,
                              const std::string& fds);

}  // namespace ssi

#endif  // SSI_FS_HOME_OPEN_FILES_H_
