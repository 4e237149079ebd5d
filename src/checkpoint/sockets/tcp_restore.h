// Re-establishes the TCP connections that tcp_save.h saved, while the restored
// job is still stopped. Called by RestoreJob; the relay also checks the
// listening ports before it changes any files.
#ifndef SSI_CHECKPOINT_SOCKETS_TCP_RESTORE_H_
#define SSI_CHECKPOINT_SOCKETS_TCP_RESTORE_H_

#include <string>

#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// Checks, before the restore, that the job's listening addresses are available.
// Waits for the lingering connections of a killed job. Fails with kDenied,
// naming the job's process, if a port is taken.
Status CheckListeners(const Manifest& manifest);

// Reconnects the job's sockets in place, so all fds stay valid, and restores
// the in-flight data. An end whose address is now taken gets a free port.
Status RestoreConnections(const Manifest& manifest, const std::string& images);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_TCP_RESTORE_H_
