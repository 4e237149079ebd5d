// Stream socket helpers: non-blocking send(2) and recv(2), TCP options, and
// error conversion. Used by the connection classes in this directory.
#ifndef SSI_PROTO_SOCKET_H_
#define SSI_PROTO_SOCKET_H_

#include <cstddef>
#include <string>

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi::proto {

// Like SystemError, but always with kGone: whatever `err` is, the connection
// cannot recover.
[[nodiscard]] Error ConnectionError(int err, std::string what);
// Returns the error for an end of file without close_notify.
[[nodiscard]] Error EndOfStream();

// Non-blocking recv(2) that retries on EINTR. Returns -1 with errno on failure.
ssize_t ReceiveNow(int fd, void* into, std::size_t size);
// Like ReceiveNow, for send(2). Does not raise SIGPIPE.
ssize_t SendNow(int fd, const void* from, std::size_t size, int flags = 0);

// Makes a socket non-blocking and close-on-exec. For TCP, also disables Nagle's
// algorithm and enables keepalive to detect dead peers on idle connections.
//
// TCP_USER_TIMEOUT stays off, because it also closes a connection whose peer is
// alive but does not read for that long (zero window; Linux 5.8, tcp_timer.c),
// such as a stopped guest supervisor. Instead, `Delivery` (stall_detector.h)
// detects data that does not arrive.
Status PrepareSocket(int fd);

// Lowers TCP_MAXSEG. Call before connecting. The MSS is announced to the peer,
// so it applies in both directions.
Status SendSmallPackets(int fd);

// Sets TCP_NOTSENT_LOWAT (tcp(7)), so that unsent data queues in user space,
// where more urgent frames can still overtake it.
Status KeepQueueShort(int fd);

// Sets SO_LINGER (socket(7)) to zero, so that close(2) discards undelivered
// data and sends a TCP reset.
void ResetOnClose(int fd);

}  // namespace ssi::proto

#endif  // SSI_PROTO_SOCKET_H_
