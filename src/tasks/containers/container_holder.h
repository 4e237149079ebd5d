// The life of one container of a task; see container_server.h.
#ifndef SSI_TASKS_CONTAINERS_CONTAINER_HOLDER_H_
#define SSI_TASKS_CONTAINERS_CONTAINER_HOLDER_H_

#include "checkpoint/manifest.pb.h"

namespace ssi {

// Runs Apptainer, mounts the container in the task, answers `client`, and
// returns when nothing uses the container. Needs a process of its own.
void HoldContainer(checkpoint::Container container, int client);

}  // namespace ssi

#endif  // SSI_TASKS_CONTAINERS_CONTAINER_HOLDER_H_
