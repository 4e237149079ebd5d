#ifndef SSI_MFS_MOUNT_H_
#define SSI_MFS_MOUNT_H_

#include <functional>
#include <string>

#include "base/result.h"
#include "proto/control.pb.h"

namespace ssi::mfs {

struct MountOptions {
  std::string directory;
  bool foreground = false;
  // This node's ssid; from several threads.
  std::function<Result<wire::Response>(const wire::Request&)> ask;
};

// Shows the files of each node below `directory`, as FOLDER/NODE/path, and the
// cluster itself as FOLDER/.ssi (control_tree.h), until it is unmounted. In the
// background unless told otherwise: then only errors before that are returned,
// and this process goes on as the mount.
Status Mount(MountOptions options);

}  // namespace ssi::mfs

#endif  // SSI_MFS_MOUNT_H_
