// Detects system settings (sysctls, LSMs, boot options, seccomp filters) that
// disable features the kernel has, by reading /proc and /sys. `ssictl check`
// uses it to explain failed probes.
#ifndef SSI_NODE_CHECK_OBSTACLES_H_
#define SSI_NODE_CHECK_OBSTACLES_H_

#include <string>

namespace ssi {

// Bit mask of the features that a setting affects.
enum Obstacle : unsigned {
  kNoObstacle = 0,
  kBlocksNamespaces = 1U << 0,
  kBlocksTracing = 1U << 1,
  kBlocksNonChildTracing = 1U << 2,  // tracing of non-descendants
  kBlocksSeccomp = 1U << 3,
  kBlocksMemfds = 1U << 4,
  kBlocksCodeWrites = 1U << 5,
};

// Describes the active settings that affect any of `concerns`, each with a
// remedy. Returns "" if there are none. `root` is a path prefix for tests.
std::string ObstaclesInForce(unsigned concerns, const std::string& root = "");

}  // namespace ssi

#endif  // SSI_NODE_CHECK_OBSTACLES_H_
