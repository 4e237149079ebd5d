#include "checkpoint/sockets/tcp_backlog.h"

#include <netinet/tcp.h>
#include <sys/socket.h>

namespace ssi::checkpoint {

bool TcpBacklog::Flush() {
  // send(2) would consume the error that is pending for the job.
  if (socket.State() == TCP_CLOSE) {
    return true;
  }
  sent += socket.Send(Unsent());
  if (!Unsent().empty()) {
    return false;
  }
  if (ending == TcpEnding::kReset) {
    const linger at_once{1, 0};
    ::setsockopt(socket.fd(), SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
    return socket.Unacked() == 0;  // a reset discards the send queue
  }
  if (ending == TcpEnding::kShutdown) {
    ::shutdown(socket.fd(), SHUT_WR);
  }
  return true;
}

}  // namespace ssi::checkpoint
