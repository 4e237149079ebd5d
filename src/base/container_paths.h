// The containers of a direct task are mounted below one directory, and their
// processes have changed their root (tasks/containers). A file that they reach
// through a bind mount has another path outside. Checkpoints and the undo log
// use that one, since it exists without the container.
#ifndef SSI_BASE_CONTAINER_PATHS_H_
#define SSI_BASE_CONTAINER_PATHS_H_

#include <map>
#include <string>

#include "base/mounts.h"

namespace ssi {

inline constexpr std::string_view kContainerDirectory =
    "/var/tmp/.ssi-containers/";

// Returns the root of the container that `path` lies in, or "". Pure.
std::string ContainerRootOf(const std::string& path);

// Returns the mount points of a container, each with its path outside, or with
// itself if it has none.
std::map<std::string, std::string> ReadContainerBinds(const std::string& root);

// Call in a task's init, before it has containers or threads. It sets
// `bind_resolver`, which keeps that code out of the small ssirun.
void ResolveContainerBinds();
inline std::string (*bind_resolver)(std::string) = nullptr;

// Returns all other paths unchanged. Thread-safe.
inline std::string OutsideOfContainer(std::string path) {
  return bind_resolver == nullptr ? std::move(path)
                                  : bind_resolver(std::move(path));
}

// Whether the file may be in a container's image. Some versions of squashfuse
// never answer a statx(2) that asks for the birth time.
bool MayBeInImage(const std::string& path);

}  // namespace ssi

#endif  // SSI_BASE_CONTAINER_PATHS_H_
