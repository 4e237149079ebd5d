// Lists the TCP connections that a job has made to programs outside of it, with
// what its processes are doing with them.
#ifndef SSI_CHECKPOINT_SOCKETS_OUTGOING_CONNECTIONS_H_
#define SSI_CHECKPOINT_SOCKETS_OUTGOING_CONNECTIONS_H_

#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "base/ids.h"
#include "checkpoint/sockets/connections.h"

namespace ssi::checkpoint {

struct OutgoingConnection {
  TcpLine line;
  std::vector<HostPid> holders;
  int fd = -1;  // of the first
  bool is_awaited = false;
  bool has_running_holder = false;
};

// By inode. Processes that cannot be read are left to the checkpoint to report.
std::map<std::uint64_t, OutgoingConnection> FindOutgoingConnections(
    std::span<const HostPid> processes);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_OUTGOING_CONNECTIONS_H_
