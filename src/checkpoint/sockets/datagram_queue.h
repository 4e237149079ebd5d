// Reads a socket's queued datagrams without consuming them (SO_PEEK_OFF in
// socket(7)). Used for the Unix and UDP sockets of a stopped job.
#ifndef SSI_CHECKPOINT_SOCKETS_DATAGRAM_QUEUE_H_
#define SSI_CHECKPOINT_SOCKETS_DATAGRAM_QUEUE_H_

#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// The kernel skips an empty datagram that has been peeked at before, unless it
// is the first in the queue. So this process remembers where it has seen them,
// and all calls for a job must come from one thread of its supervisor.
Result<std::vector<Datagram>> PeekDatagrams(const UniqueFd& socket);

// Returns an integer option of level SOL_SOCKET, or -1.
int GetSocketOption(const UniqueFd& socket, int name);
Status SetSocketOption(const UniqueFd& socket, int name, int value);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_DATAGRAM_QUEUE_H_
