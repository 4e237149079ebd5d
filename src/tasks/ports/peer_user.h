// Finds the user at the other end of a local TCP connection (sock_diag(7)).
#ifndef SSI_TASKS_PORTS_PEER_USER_H_
#define SSI_TASKS_PORTS_PEER_USER_H_

#include <sys/types.h>

#include "base/result.h"

namespace ssi::tasks {

// Fails if the peer is on another machine, or has closed its socket already.
Result<uid_t> UserOfPeer(int socket);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_PORTS_PEER_USER_H_
