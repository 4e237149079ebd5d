// Captures and re-injects the in-flight data of a local TCP connection whose
// processes are stopped, with ordinary socket calls. Used by tcp_save.cc,
// tcp_restore.cc and tcp_connect.cc.
#ifndef SSI_CHECKPOINT_SOCKETS_TCP_BYTES_H_
#define SSI_CHECKPOINT_SOCKETS_TCP_BYTES_H_

#include <string>
#include <string_view>

#include "base/result.h"
#include "checkpoint/sockets/tcp_backlog.h"
#include "checkpoint/sockets/tcp_socket.h"

namespace ssi::checkpoint {

// Whether the job has shut down the socket for sending, or it is closed.
bool SendsNoMore(const TcpSocket& socket);

// Returns all data that `from` has sent and `to` has not read, and leaves it in
// flight. Fails with kRetry if the data does not arrive in time.
Result<std::string> PeekInFlightData(const TcpSocket& to,
                                     const TcpSocket& from);
// Consumes that data instead.
std::string TakeInFlightData(const TcpSocket& to, const TcpSocket& from);

// Sends `data` and then `ending` through `from`, for `to` to read. The part
// that does not fit becomes the socket's backlog (tcp_delivery.h).
Status ResendData(const TcpSocket& to, const TcpSocket& from,
                  std::string_view data, TcpEnding ending);

// Consumes all data of a peer that has shut down its side. Unlike peeking, this
// works if the data exceeds the receive buffer.
Result<std::string> ReceiveUntilEof(const TcpSocket& to);

// Waits until all data and the FIN of a closed peer have arrived.
Status AwaitPeerClose(const TcpSocket& to);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_TCP_BYTES_H_
