// The queue's process: acquires the lease and the pools, and serves the queue
// until it is empty or passes to another node.
#ifndef SSI_TASKS_QUEUE_SERVE_H_
#define SSI_TASKS_QUEUE_SERVE_H_

#include <cstdint>
#include <string>

#include "base/result.h"

namespace ssi::queue {

enum class Role : std::uint8_t {
  kHome,      // beside this node's ssid
  kWorker,    // on a worker that has lost its home; `path` is its pool's
              // directory
  kHandOver,  // only until Slurm has a worker for the queue
};

// Succeeds if nothing is left for this node to do, as when the queue has
// another owner.
Status Serve(Role role, const std::string& path);

}  // namespace ssi::queue

#endif  // SSI_TASKS_QUEUE_SERVE_H_
