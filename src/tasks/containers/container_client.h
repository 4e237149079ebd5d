// Asks a task's container server (container_server.h) for a container. Used by
// the task's `apptainer` command, and by its init before a restore.
#ifndef SSI_TASKS_CONTAINERS_CONTAINER_CLIENT_H_
#define SSI_TASKS_CONTAINERS_CONTAINER_CLIENT_H_

#include <string>

#include "base/unique_fd.h"
#include "checkpoint/manifest.pb.h"

namespace ssi {

// The container stays while `lease` is open, or any process has it as its root.
struct LeasedContainer {
  UniqueFd lease;
  checkpoint::Container
      inside;  // its root, and a command's directory and environment
  std::string
      output;  // these two of Apptainer and the image's environment scripts
  std::string errors;
};

// The server chooses the root, unless `wanted` has one.
Result<LeasedContainer> LeaseContainer(const checkpoint::Container& wanted);

// Tells the user why a container runs under the real Apptainer.
void WarnOfRealContainer(const std::string& reason);

// ---- for the server too ----

std::string ContainerSocketPath();
Status SendContainer(int socket, const checkpoint::Container& container);
Result<checkpoint::Container> ReceiveContainer(int socket);

}  // namespace ssi

#endif  // SSI_TASKS_CONTAINERS_CONTAINER_CLIENT_H_
