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
class SharedPorts {
 public:
  // `manifest`: of the checkpoint that was taken.
  explicit SharedPorts(const Manifest& manifest);
  ~SharedPorts();
  SharedPorts(const SharedPorts&) = delete;
  SharedPorts& operator=(const SharedPorts&) = delete;
  SharedPorts(SharedPorts&&) = delete;
  SharedPorts& operator=(SharedPorts&&) = delete;

 private:
  std::vector<std::pair<TcpSocket, int>> listeners_;  // and what they had
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_TCP_PORTS_H_
