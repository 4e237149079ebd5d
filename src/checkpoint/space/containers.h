// Notes in a checkpoint which containers (tasks/containers) a task's processes
// are in.
#ifndef SSI_CHECKPOINT_SPACE_CONTAINERS_H_
#define SSI_CHECKPOINT_SPACE_CONTAINERS_H_

#include <span>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// The name of a process that waits for its container.
inline constexpr const char* kContainerClientName = "ssi-apptainer";
// The refusal meanwhile, which is worth no warning.
inline constexpr const char* kContainerStarts = "a container is starting";
// Fails with that text and kRetry.
Status CheckNoContainerStarts(std::span<const HostPid> processes);

// The file with the Container message for this root.
inline std::string ContainerRecordOf(const std::string& root) {
  return root + ".record";
}

// Returns the root of its container, or "".
std::string ContainerOf(HostPid thread);

// Fails with kRetry if they take more than a few seconds.
Status AwaitStartingContainers(HostPid root);

Status SaveContainers(std::span<const HostPid> processes, Manifest& manifest);

// Fails if an image has changed.
Status CheckImageOf(const Container& container);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SPACE_CONTAINERS_H_
