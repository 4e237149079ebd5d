// Non-blocking UDP socket on the event loop, with IPv4 multicast support. Used
// for gossip and discovery (node/membership).
#ifndef SSI_PROTO_DATAGRAM_SOCKET_H_
#define SSI_PROTO_DATAGRAM_SOCKET_H_

#include <functional>
#include <memory>
#include <span>
#include <string>

#include "base/loop.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "proto/address.h"

namespace ssi::proto {

// The callback may destroy the socket.
//
// Threads: event loop thread only.
class DatagramSocket {
 public:
  using Callback =
      std::function<void(std::span<const std::byte>, const SocketAddress&)>;

  // Binds to a numeric HOST:PORT, such as Listener::address().
  static Result<std::unique_ptr<DatagramSocket>> Make(
      Loop& loop, const std::string& address, Callback on_datagram);
  // Joins a multicast group on all interfaces. Other processes may join it too.
  static Result<std::unique_ptr<DatagramSocket>> Join(Loop& loop,
                                                      const std::string& group,
                                                      Callback on_datagram);
  DatagramSocket(const DatagramSocket&) = delete;
  DatagramSocket& operator=(const DatagramSocket&) = delete;
  DatagramSocket(DatagramSocket&&) = delete;
  DatagramSocket& operator=(DatagramSocket&&) = delete;
  ~DatagramSocket();

  [[nodiscard]] Result<std::string> address() const {
    return LocalAddress(socket_.get());
  }
  // Best effort: drops the datagram if the socket does not accept it at once.
  void Send(const SocketAddress& to, std::span<const std::byte> datagram);
  // Sends to a multicast group on every interface.
  void SendToLinks(const SocketAddress& group,
                   std::span<const std::byte> datagram);

 private:
  DatagramSocket(Loop& loop, UniqueFd socket, Callback on_datagram);
  void Read();

  UniqueFd socket_;
  Callback on_datagram_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  ReadWatch watch_;
};

}  // namespace ssi::proto

#endif  // SSI_PROTO_DATAGRAM_SOCKET_H_
