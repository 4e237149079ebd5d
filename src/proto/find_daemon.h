// Finds the Unix control socket of the local ssid and checks its owner with
// SO_PEERCRED. Used by ssirun and all other clients of the daemon.
#ifndef SSI_PROTO_FIND_DAEMON_H_
#define SSI_PROTO_FIND_DAEMON_H_

#include <string>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi::proto {

// Connects to the first of `paths` (ControlSocketPaths()) that accepts,
// skipping sockets served by another user. If there is none, fails with kGone
// and advice for the user.
Result<UniqueFd> ConnectToDaemon(const std::vector<std::string>& paths);

}  // namespace ssi::proto

#endif  // SSI_PROTO_FIND_DAEMON_H_
