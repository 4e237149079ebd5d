// `ssictl mount` and `ssictl unmount`: a FUSE file system (src/fs/mount) that
// shows the files of all nodes. Registered by ssictl.cc.
#ifndef SSI_BIN_SSICTL_MOUNT_H_
#define SSI_BIN_SSICTL_MOUNT_H_

#include <CLI/CLI.hpp>

namespace ssi {

void AddMount(CLI::App& app, int& status);

}  // namespace ssi

#endif  // SSI_BIN_SSICTL_MOUNT_H_
