// Re-establishes the TCP connections that tcp_save.h saved, while the restored
// job is still stopped. Called by RestoreJob.
#ifndef SSI_CHECKPOINT_SOCKETS_TCP_RESTORE_H_
#define SSI_CHECKPOINT_SOCKETS_TCP_RESTORE_H_

#include <string>

#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// Reconnects the job's sockets in place, so all fds stay valid, and restores
// the in-flight data. An end whose address is now taken gets a free port.
Status RestoreConnections(const Manifest& manifest, const std::string& images);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_TCP_RESTORE_H_
