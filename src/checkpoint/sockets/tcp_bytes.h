// What is on its way on a TCP connection, while nobody reads or writes there.
#ifndef SSI_CHECKPOINT_SOCKETS_TCP_BYTES_H_
#define SSI_CHECKPOINT_SOCKETS_TCP_BYTES_H_

#include <string>
#include <string_view>

#include "base/result.h"
#include "checkpoint/sockets/tcp_socket.h"

namespace ssi::checkpoint {

// All that `from` has sent and `to` has not read; both have it afterwards as
// before. `ended`: `from` can send no more. kRetry where it does not get ready.
Result<std::string> BytesBetween(const TcpSocket& to, const TcpSocket& from,
                                 bool ended);

// Sends it from `from`, so that `to` has it to read. Nothing of it is left out
// but by an error.
Status Give(const TcpSocket& to, const TcpSocket& from, std::string_view data);

// Of an end whose other one nobody has any more: returns when all that was sent
// there has come, and that it has ended.
Status AwaitEnd(const TcpSocket& to);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_TCP_BYTES_H_
