// Peeks at the fds that wait in a job's Unix socket (SCM_RIGHTS), and leaves
// its queue unchanged. Used to refuse the states that a checkpoint would alter.
#ifndef SSI_CHECKPOINT_SOCKETS_QUEUED_FDS_H_
#define SSI_CHECKPOINT_SOCKETS_QUEUED_FDS_H_

#include <cstdint>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi::checkpoint {

struct QueuedFds {
  std::vector<UniqueFd> duplicates;  // of those that can be peeked at
  bool follow_plain_data = false;    // a message without fds precedes some
};

// Returns 0 for any other kind of file, and before Linux 5.6.
std::uint64_t CountQueuedFds(const UniqueFd& socket);

Result<QueuedFds> PeekQueuedFds(const UniqueFd& socket);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_QUEUED_FDS_H_
