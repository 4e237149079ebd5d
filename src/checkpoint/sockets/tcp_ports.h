// Temporarily sets SO_REUSEPORT on a job's listeners, so that its restored copy
// can bind the same ports if both nodes are on one machine. Used by
// job_departure.cc during a whole-job migration.
#ifndef SSI_CHECKPOINT_SOCKETS_TCP_PORTS_H_
#define SSI_CHECKPOINT_SOCKETS_TCP_PORTS_H_

#include <utility>
#include <vector>

#include "checkpoint/manifest.pb.h"
#include "checkpoint/sockets/tcp_socket.h"

namespace ssi::checkpoint {

// Restores the previous settings on destruction.
//
// Owner:  the migration's source, while the job is stopped.
// Errors: none; if a port cannot be shared, the restore reports it as taken.
class SharedPorts {
 public:
  // `manifest` is that of the image just taken.
  explicit SharedPorts(const Manifest& manifest);
  ~SharedPorts();
  SharedPorts(const SharedPorts&) = delete;
  SharedPorts& operator=(const SharedPorts&) = delete;
  SharedPorts(SharedPorts&&) = delete;
  SharedPorts& operator=(SharedPorts&&) = delete;

 private:
  std::vector<std::pair<TcpSocket, int>> listeners_;  // with the old value
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_TCP_PORTS_H_
