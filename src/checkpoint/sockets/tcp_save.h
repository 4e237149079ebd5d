// Connections by TCP between processes of a job, in a checkpoint: they are
// described in the manifest, and what is on its way lies beside the images.
// tcp_join.h makes them again.
#ifndef SSI_CHECKPOINT_SOCKETS_TCP_SAVE_H_
#define SSI_CHECKPOINT_SOCKETS_TCP_SAVE_H_

#include <span>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// In the folder of the images.
inline constexpr const char* kTcpBytesName = "tcp";

// All processes are stopped, and find everything as it was. From then on their
// sockets have SO_REUSEADDR: else what is left of a killed job would keep a
// restart from its ports for a minute. kRetry where something does not get
// ready, or is connected to the outside since it was looked at.
Status SaveConnections(std::span<const HostPid> processes,
                       const std::string& images, Manifest& manifest);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_TCP_SAVE_H_
