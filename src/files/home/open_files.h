// The open files of a process that other nodes may see, too.
#ifndef SSI_FILES_HOME_OPEN_FILES_H_
#define SSI_FILES_HOME_OPEN_FILES_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "fs/shared_directories.h"
#include "process/image.h"

namespace ssi {

// What is open under a number, if other nodes may know all of it: a file, with
// flags and a position. Waits for no file server.
struct OpenFile {
  SharedFile file;
  std::uint64_t mount = 0;
};
std::optional<OpenFile> LookAtOpenFile(HostPid pid, int number);

// Of one descriptor, which was opened by the process itself just now. Waits for
// no file server.
std::optional<SharedFile> LookAtSharedFile(HostPid pid, int number,
                                           const SharedDirectories& directories);

// Of one descriptor, if it is of a device that each node has. Not /dev/null to
// be read, which most jobs have as their input: it ends at once.
std::optional<SharedFile> LookAtDevice(HostPid pid, int number);
// All of those, of a process that stands still.
std::vector<SharedFile> FindDevices(HostPid pid);

// The descriptors of a process.
std::vector<int> DescriptorsOf(HostPid pid);

// Of a process that stands still: the files that `look` finds, of which nobody
// else uses the descriptions before it ends. The `front`, which is ssirun, has
// those that the process has begun with; it only uses its standard error.
std::vector<SharedFile> FindOwnFiles(
    HostPid pid, HostPid front,
    const std::function<std::optional<SharedFile>(int number)>& look);

}  // namespace ssi

#endif  // SSI_FILES_HOME_OPEN_FILES_H_
