// Reconnects the existing TCP sockets of stopped processes, with bind(2) and
// connect(2) rather than the privileged TCP_REPAIR. Used by tcp_restore.cc and
// tcp_save.cc.
#ifndef SSI_CHECKPOINT_SOCKETS_TCP_CONNECT_H_
#define SSI_CHECKPOINT_SOCKETS_TCP_CONNECT_H_

#include <algorithm>
#include <string_view>

#include "base/result.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/sockets/tcp_socket.h"

namespace ssi::checkpoint {

// Sets O_NONBLOCK on a socket for the lifetime of the object.
class ScopedNonBlocking {
 public:
  explicit ScopedNonBlocking(const TcpSocket& socket);
  ~ScopedNonBlocking();
  ScopedNonBlocking(ScopedNonBlocking&& other) noexcept;
  ScopedNonBlocking& operator=(ScopedNonBlocking&&) = delete;
  ScopedNonBlocking(const ScopedNonBlocking&) = delete;
  ScopedNonBlocking& operator=(const ScopedNonBlocking&) = delete;

 private:
  int fd_;  // -1: moved from
  int flags_;
};

// Binds the socket to its old address if possible, else to another port, else
// to loopback. The old port is tried only if `keeps_port`.
Status BindAgain(const TcpSocket& socket, const TcpAddress& address,
                 bool keeps_port);

// Ends the TIME_WAIT state that the job's connection with `peer` has left at
// `address` on this machine, if that state keeps sockets from binding there.
void EndTimeWait(const TcpAddress& address, const TcpAddress& peer);

// Connects two bound sockets by a simultaneous open (RFC 9293, 3.5), which
// needs no accept(2), so both keep their open file descriptions. There must be
// no listener at the client's address.
Status SimultaneousOpen(const TcpSocket& server, const TcpSocket& client);

// Recreates a connection that had not been accepted: connects the client and
// resends its `data`. `keeps_port` is as for BindAgain.
Status ConnectToListener(const TcpConnection& saved, std::string_view data,
                         bool keeps_port);

// Convert to and from the address fields of a TcpEnd or a TcpListener.
template <typename Saved>
void SetAddress(const TcpAddress& address, Saved& saved) {
  saved.set_host(address.host.data(), address.host.size());
  saved.set_port(address.port);
}
template <typename Saved>
TcpAddress AddressOf(const Saved& saved) {
  TcpAddress address;
  std::copy_n(saved.host().begin(),
              std::min(saved.host().size(), address.host.size()),
              address.host.begin());
  address.port = static_cast<std::uint16_t>(saved.port());
  return address;
}

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_TCP_CONNECT_H_
