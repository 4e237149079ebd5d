// Builds Apptainer containers for a direct task. CRIU cannot save a container's
// namespaces and FUSE servers. So the real Apptainer runs beside the task, with
// an idle shell as its command. The task gets a copy of its mounts, and enters
// that by chroot(2). A resumed task has them built again at the same paths.
//
// The server shares the task's private /tmp and dies with its init. It is in
// the init's session, so checkpoints leave it out.
#ifndef SSI_TASKS_CONTAINERS_CONTAINER_SERVER_H_
#define SSI_TASKS_CONTAINERS_CONTAINER_SERVER_H_

#include <vector>

#include "base/unique_fd.h"
#include "checkpoint/manifest.pb.h"

namespace ssi {

// Call in the init, once the task's directories are mounted. Its later children
// may change their root.
Status StartContainerServer();

// Does that before a restore, if `is_wanted` or the task has containers. Keep
// the result until its processes are back.
Result<std::vector<UniqueFd>> RebuildContainers(
    const checkpoint::Manifest& manifest, bool is_wanted);

// Whether the programs that this process executes have CAP_SYS_CHROOT.
Status AllowChroot(bool is_allowed);

}  // namespace ssi

#endif  // SSI_TASKS_CONTAINERS_CONTAINER_SERVER_H_
