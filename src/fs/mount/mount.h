// `ssictl mount`: a FUSE file system (libfuse) that shows the files of every
// node of the cluster, and forwards each operation to a file host on that node.
// Called by bin/ssictl_mount.cc.
#ifndef SSI_FS_MOUNT_MOUNT_H_
#define SSI_FS_MOUNT_MOUNT_H_

#include <cstdint>
#include <functional>
#include <string>

#include "base/result.h"
#include "proto/control.pb.h"

namespace ssi::mfs {

// The files that may be mapped with MAP_SHARED (open_file.h).
enum class SharedMappings : std::uint8_t { kOnlyExact, kAll };

struct MountOptions {
  std::string directory;
  bool foreground = false;
  SharedMappings mappings = SharedMappings::kOnlyExact;
  // Sends a request to the local ssid. Called from several threads.
  std::function<Result<wire::Response>(const wire::Request&)> ask;
  // Returns the text of a process's `why` file.
  std::function<std::string(const wire::WhyResponse&)> explain;
};

// Serves each node's files as DIRECTORY/NODE/path, and the control files as
// DIRECTORY/.ssi (control_tree.h), until unmounted. Daemonizes unless
// `foreground` is set; only errors before that point are returned.
Status Mount(MountOptions options);

}  // namespace ssi::mfs

#endif  // SSI_FS_MOUNT_MOUNT_H_
