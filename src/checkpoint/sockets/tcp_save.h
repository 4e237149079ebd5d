// Saves the TCP connections between processes of a job, without the privileged
// TCP_REPAIR. They are described in the manifest, and their in-flight data goes
// into the image directory. Called by TakeCheckpoint; tcp_restore.h restores
// them.
#ifndef SSI_CHECKPOINT_SOCKETS_TCP_SAVE_H_
#define SSI_CHECKPOINT_SOCKETS_TCP_SAVE_H_

#include <cstdint>
#include <set>
#include <span>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// The file in the image directory that holds the in-flight data.
inline constexpr const char* kTcpBytesName = "tcp";

// All processes must be stopped. Their sockets are left as they were, except
// that SO_REUSEADDR is set: otherwise the lingering connections of a killed job
// would block a restart for a minute. Fails with kRetry on a timeout, or if an
// outgoing connection may not be cut: without --reconnect, only those with an
// inode in `idle` may.
Status SaveConnections(std::span<const HostPid> processes,
                       const std::set<std::uint64_t>& idle,
                       const std::string& images, Manifest& manifest);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_TCP_SAVE_H_
