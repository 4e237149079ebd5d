// Asks the kernel what a TCP connection is doing, by sock_diag(7). That needs
// no copy of the socket, which RHEL 8 does not give while its process runs.
#ifndef SSI_CHECKPOINT_SOCKETS_TCP_ACTIVITY_H_
#define SSI_CHECKPOINT_SOCKETS_TCP_ACTIVITY_H_

#include "checkpoint/sockets/connections.h"

namespace ssi::checkpoint {

// Whether it is established, has nothing queued, and has not sent data after
// the last that it has received, to within a clock tick. False if that is
// unknown.
bool IsAtRest(const TcpLine& connection);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_TCP_ACTIVITY_H_
