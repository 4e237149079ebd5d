// Connects sockets of stopped processes once more.
#ifndef SSI_CHECKPOINT_SOCKETS_TCP_CONNECT_H_
#define SSI_CHECKPOINT_SOCKETS_TCP_CONNECT_H_

#include <algorithm>
#include <string_view>

#include "base/result.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/sockets/tcp_socket.h"

namespace ssi::checkpoint {

// While it exists nobody waits in a call on the socket (O_NONBLOCK).
class WithoutWaiting {
 public:
  explicit WithoutWaiting(const TcpSocket& socket);
  ~WithoutWaiting();
  WithoutWaiting(WithoutWaiting&& other) noexcept;
  WithoutWaiting& operator=(WithoutWaiting&&) = delete;
  WithoutWaiting(const WithoutWaiting&) = delete;
  WithoutWaiting& operator=(const WithoutWaiting&) = delete;

 private:
  int fd_;  // -1: moved from
  int flags_;
};

// Gives it an address of its own again: the old one if that can be had, else
// another port, else one of this machine alone. `keeps_port`: whether the old
// port will do.
Status BindAgain(const TcpSocket& socket, const TcpAddress& address,
                 bool keeps_port);

// Both have an address, and nobody listens at the client's. A simultaneous open
// (RFC 9293, 3.5): nothing is accepted, and both keep their open file
// descriptions.
Status ConnectWithEachOther(const TcpSocket& server, const TcpSocket& client);

// Of a connection that nobody has accepted: its client connects, and sends what
// it had sent.
// `keeps_port`: as BindAgain.
Status ConnectToListener(const TcpConnection& saved, std::string_view data,
                         bool keeps_port);

// Addresses in a manifest: of a TcpEnd or a TcpListener.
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
