#ifndef SSI_CHECKPOINT_SOCKETS_TCP_PORTS_H_
#define SSI_CHECKPOINT_SOCKETS_TCP_PORTS_H_

#include <utility>
#include <vector>

#include "checkpoint/manifest.pb.h"
#include "checkpoint/sockets/tcp_socket.h"

namespace ssi::checkpoint {

// While it exists a copy of the job may listen where the job does: the nodes
// that it moves between may be on one machine.
//
// Owner:      who moves the job, which is stopped.
// Errors:     none; where a port cannot be lent the copy says that it is taken.
class LentPorts {
 public:
  // `manifest`: of the checkpoint that was taken.
  explicit LentPorts(const Manifest& manifest);
  ~LentPorts();
  LentPorts(const LentPorts&) = delete;
  LentPorts& operator=(const LentPorts&) = delete;
  LentPorts(LentPorts&&) = delete;
  LentPorts& operator=(LentPorts&&) = delete;

 private:
  std::vector<std::pair<TcpSocket, int>> listeners_;  // and what they had
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_TCP_PORTS_H_
